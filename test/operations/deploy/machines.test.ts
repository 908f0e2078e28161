import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { findHostNode } from '../../../src/connect/nodes/find-host.ts'
import { CommandError } from '../../../src/lib/command-error.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { addInTurn } from '../../../src/operations/deploy/add-in-turn.ts'
import { askConsent } from '../../../src/operations/deploy/machines/ask-consent.ts'
import {
  findDuplicates,
  findMachineProblem,
  findTakenName,
  isInOtherCluster,
} from '../../../src/operations/deploy/machines/judge-machines.ts'
import {
  type MachineFacts,
  parseSystemFacts,
} from '../../../src/operations/deploy/machines/machine-facts.ts'
import {
  findBegun,
  type Membership,
  readMembership,
} from '../../../src/operations/deploy/machines/membership.ts'
import { formatError } from '../../../src/operations/format-error.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost, hostView, serviceView } from '../../cli/stocked-host.ts'

const machine = (number: number, changes: Partial<MachineFacts> = {}): MachineFacts => ({
  at: `ssh://m${number}`,
  hostname: `h${number}`,
  arch: 'amd64',
  docker: 'usable',
  canBecomeRoot: true,
  isDebian: true,
  network: { given: undefined, loggedInAt: `10.0.0.${number}`, interfaces: undefined },
  clusterIds: [],
  ...changes,
})

/** What a step prints, with its error. With `typed` it runs on a terminal. */
const outputOf = async (
  step: (context: Parameters<typeof askConsent>[1]) => Promise<void>,
  { typed, signal = new AbortController().signal }: { typed?: string; signal?: AbortSignal } = {},
): Promise<string> => {
  const [parts, isTTY] = [[] as string[], typed !== undefined]
  const write = (text: string) => parts.push(text)
  const err = createScreen({ isTTY, write } as never, { NO_COLOR: '1' })
  const stdin = Object.assign(Readable.from([Buffer.from(typed ?? '')]), { isTTY })
  await step({ err, stdin, signal }).catch(
    (error) => signal.aborted || write(formatError(error, err).join('\n')),
  )
  return parts.join('')
}

describe('the first checks of host add', () => {
  const problem = (changes: Partial<MachineFacts>, installsDocker = false) =>
    findMachineProblem(machine(1, changes), installsDocker)?.message ?? ''

  test('ask for root and Debian only where Docker has to be set up', () => {
    assert.equal(problem({ canBecomeRoot: false, isDebian: false }), '')
    assert.equal(problem({ docker: 'missing' }), '')
    assert.match(problem({ docker: 'missing', canBecomeRoot: false }), /to become root/)
    assert.match(problem({ docker: 'missing', isDebian: false }), /neither Debian nor Ubuntu/)
  })

  test('say what to do on another distribution, and do not advise installing a Docker that is there', () => {
    const hint = (docker: MachineFacts['docker']) =>
      findMachineProblem(machine(1, { docker, isDebian: false }), true)?.facts['hint'] as
        | string
        | undefined
    assert.match(hint('missing') ?? '', /install Docker Engine there.*repeat this command/s)
    assert.match(hint('unusable') ?? '', /^start it on that machine/)
    assert.equal(hint('denied'), undefined)
  })

  test('refuse another processor', () => assert.match(problem({ arch: 'armhf' }), /it is armhf/))

  test('do not offer to install over a Docker that is stopped', () => {
    assert.match(problem({ docker: 'unusable' }), /has Docker, but/)
    assert.equal(problem({ docker: 'unusable' }, true), '')
  })

  test('tell one machine with two logins from two with one name', () => {
    const twins = [machine(1, { at: 'ssh://again' }), machine(3, { hostname: 'h2' })]
    assert.deepEqual(
      findDuplicates([machine(1), machine(2), ...twins]).map(({ message }) => message),
      ['ssh://m1 and ssh://again are one machine', 'ssh://m3 has the host name h2, like ssh://m2'],
    )
  })

  test('find the name of a live host, unless the machine may be that host', () => {
    assert.ok(findTakenName(machine(1), ['h1']))
    assert.equal(findTakenName(machine(1, { node: {} as never }), ['h1']), undefined)
  })

  test('know a host of the cluster that has missed a new secret', () => {
    const isOther = (...clusterIds: string[]) =>
      isInOtherCluster(machine(1, { clusterIds }), ['old', 'new'])
    assert.deepEqual([isOther(), isOther('old'), isOther('other')], [false, false, true])
  })

  test('repeat what a machine says instead of running commands', () =>
    assert.throws(
      () => parseSystemFacts('ssh://m1', ['Log in as admin.', '']),
      /m1: Log in as admin/,
    ))
})

describe('the question of host add', () => {
  const bare = {
    machines: [machine(1, { docker: 'missing' }), machine(2), machine(3, { docker: 'missing' })],
    installsDocker: false,
  }
  const ask = (request: Parameters<typeof askConsent>[0], typed?: string) =>
    outputOf((context) => askConsent(request, context), { typed })

  test('offers Docker once for all machines, and names --docker to a script', async () => {
    assert.match(await ask(bare, 'y\n'), /^Docker is missing on ssh:..m1, ssh:..m3\n.*\[y\/N\] $/)
    assert.match(await ask(bare, '\n'), /error: cancelled/)
    assert.match(await ask(bare), /^error: .*\n.*with --docker$/)
    assert.equal(await ask({ ...bare, installsDocker: true }, '\n'), '')
  })

  test('lets a script make this machine a host only with one address', async () => {
    const local = { ...bare, installsDocker: true, alternative: 'the other command' }
    assert.match(await ask(local), /^error: .*the other command.*--yes/s)
    assert.match(
      await ask({ ...local, machines: [machine(1)] }),
      /^this machine becomes a host.*\n$/,
    )
  })
})

describe('adding several machines', () => {
  const all = [1, 2, 3].map((number) => ({ facts: machine(number) }))
  const failAtSecond = (interrupt?: AbortController) => {
    const add = async (each: object) => {
      if (each !== all[1]) return
      interrupt?.abort()
      throw new CommandError('failed', 'no room')
    }
    return outputOf((context) => addInTurn({ all }, add, { ...context, engine: {} }), {
      signal: interrupt?.signal,
    })
  }

  test('goes on after a failure, and then fails with the list of hosts', async () =>
    assert.match(
      await failAtSecond(),
      /no room\n\[3\/3\] .*\nerror: added 2 of 3 .*\nhosts now: h1 \S+ h3 \S+\nnot finished: h2 \S+\n/,
    ))

  test('stops at Ctrl-C, and prints that list too', async () =>
    assert.match(
      await failAtSecond(new AbortController()),
      /hosts now: h1 \S+\nnot finished: h2 \S+ h3 /,
    ))
})

describe('host add --new', () => {
  test('continues only a cluster of that name, or else a blank one', () => {
    const begun = (...all: Membership[]) =>
      findBegun(
        all.map((membership, index) => ({ membership, index })),
        'shop',
      )?.index
    assert.equal(begun({ type: 'unnamed' }, { type: 'named', name: 'blog', id: '1' }), undefined)
    assert.equal(begun({ type: 'none' }, { type: 'blank' }), 1)
    assert.equal(begun({ type: 'blank' }, { type: 'named', name: 'shop', id: '1' }), 1)
  })

  test('does not take a cluster with a service or a second host for a blank one', async (t) => {
    const { docker, placement, answers, startNode } = createStockedHost(t)
    await startNode({ [LABEL.deployed]: '1' })
    const typeWith = async (...ids: string[]) => {
      placement['hosts'] = ids.map((id) => hostView(id, { labels: {} }))
      return (
        await readMembership({ docker, at: 'ssh://m1', node: await findHostNode(docker) }, t.signal)
      ).type
    }
    assert.deepEqual([await typeWith('h1'), await typeWith('h1', 'h2')], ['blank', 'unnamed'])
    answers['/v1/projects'] = { services: [serviceView('shop/web')] }
    assert.equal(await typeWith('h1'), 'unnamed')
  })

  test('refuses flags that do not fit before any login', async (t) => {
    const { refuses } = createStockedHost(t)
    // The missing key would stop it before ssh, too.
    const add = 'host add --key /nowhere 127.0.0.1 127.0.0.2'
    await refuses(`-H unix:///nowhere ${add} --new shop`, /leave out -H and -c/)
    await refuses(`${add} --new root@a`, /cannot name a cluster/)
    await refuses(`${add} --new shop --token-file f`, /cannot be used with/)
    await refuses(`${add} --token-file f`, /one machine at a time/)
    await refuses(`${add} -e SERF_IP=10.0.0.1`, /cannot have one SERF_IP/)
  })
})
