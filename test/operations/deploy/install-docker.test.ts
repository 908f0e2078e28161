// The script's decisions, with stand-ins for apt. The story `ansible/install-docker` runs it with the real one.
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { CommandError } from '../../../src/lib/command-error.ts'
import { installDocker } from '../../../src/operations/deploy/install-docker.ts'
import { noSandbox, openSandbox } from '../../support/sandbox.ts'

const LISTS_LOCKED =
  'E: Could not get lock /var/lib/apt/lists/lock. It is held by process 42 (apt-get)'
const DPKG_LOCKED = 'dpkg: error: dpkg frontend lock was locked by another process with pid 42'

/** Fails with `message` the first two times. */
const twice = (name: string, message: string): string =>
  `printf x >>/tmp/${name}; [ "$(wc -c </tmp/${name})" -gt 2 ] || { echo '${message}' >&2; exit 100; }`

type Server = Partial<
  Record<'id' | 'candidate' | 'update' | 'configure' | 'install' | 'date', string>
>

const installOn = async (t: TestContext, server: Server) => {
  const {
    id = 'debian',
    candidate = '26.1.5+dfsg1-9',
    update = '',
    configure = '',
    install = '',
  } = server
  const { sh, standIn } = await openSandbox(t)
  await sh(
    `echo ID=${id} >/etc/os-release; mkdir -p /proc/42; echo cloud-init >/proc/42/comm; : >/tmp/changes`,
  )
  await standIn('docker', 'grep -q installed /tmp/changes')
  await standIn('sleep')
  if (server.date) await standIn('date', server.date)
  await standIn('apt-cache', `[ $1 = search ] || echo '  Candidate: ${candidate}'`)
  await standIn(
    'apt-get',
    `case "$*" in *update) ${update} ;; *) ${install || ':'}; echo installed >>/tmp/changes ;; esac`,
  )
  await standIn(
    'dpkg',
    `[ $1 != --compare-versions ] || exec /usr/bin/dpkg "$@"\n${configure}\necho configured >>/tmp/changes`,
  )
  const run = async (script: string, onLine: (line: string) => void) => {
    const lines = (await sh('sh -c "$1" 2>&1 && echo 0 || echo $?', script)).split('\n')
    const code = Number(lines.pop())
    lines.forEach(onLine)
    return code
  }
  const said: string[] = []
  const say = (line: string) => said.push(line)
  const error = await installDocker(
    { at: 'ssh://h1', run } as never,
    { rewrites: false, update: say, done: () => {} },
    { err: { line: say } } as never,
  ).catch((cause: CommandError) => cause.message)
  return { error, said: said.join('\n'), changes: await sh('xargs </tmp/changes') }
}

describe('installing Docker', { skip: noSandbox() }, () => {
  for (const [step, message] of Object.entries({
    update: LISTS_LOCKED,
    configure: DPKG_LOCKED,
    install: LISTS_LOCKED,
  })) {
    test(`waits for a lock at the step ${step}, and names its holder also without a terminal`, async (t) => {
      const { error, said, changes } = await installOn(t, { [step]: twice(step, message) })
      assert.deepEqual([error, changes], [undefined, 'configured installed'])
      assert.match(said, /waiting for cloud-init \(process 42\), which is using apt/)
    })
  }

  test('gives up on a lock after 15 minutes', async (t) => {
    const date = 'printf x >>/tmp/clock; echo $(($(wc -c </tmp/clock) * 300))'
    const { error, said } = await installOn(t, {
      date,
      update: `echo '${LISTS_LOCKED}' >&2; exit 100`,
    })
    assert.match(error ?? '', /kept apt busy for 15 minutes/)
    assert.equal(said.match(/installing Docker: waiting/g)?.length, 3)
  })

  test('does not wait after any other error of apt, and shows it', async (t) => {
    const { error, said } = await installOn(t, { install: twice('install', 'E: no space left') })
    assert.match(error ?? '', /apt exited with code 100/)
    assert.match(said, /E: no space left/)
  })

  for (const [server, reason] of [
    [{ id: 'rocky' }, /neither Debian nor Ubuntu/],
    [{ candidate: '(none)' }, /have no docker.io of version 20.10/],
    [{ candidate: '18.09.1+dfsg1-7' }, /have no docker.io of version 20.10/],
    [{ candidate: '(none)', update: "echo 'W: Failed to fetch' >&2" }, /apt exited/],
  ] as const) {
    test(`changes nothing on a server with ${JSON.stringify(server)}`, async (t) => {
      const { error, changes } = await installOn(t, server)
      assert.match(error ?? '', reason)
      assert.equal(changes, '')
    })
  }
})
