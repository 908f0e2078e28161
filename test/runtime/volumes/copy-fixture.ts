// A volume with a container that writes to it. The local engine is both source and target of its copies.
import { randomBytes } from 'node:crypto'
import type { TestContext } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createOwnPauses } from '../../../src/runtime/volumes/copies/own-pauses.ts'
import { sendStandbyCopy } from '../../../src/runtime/volumes/copies/standby-copies.ts'
import { type Consistency, DEFAULT_CONSISTENCY } from '../../../src/spec/service/standby.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { docker, sweep, TEST_LABEL, TEST_PREFIX } from '../../support/docker.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { docker as client } from '../stand-in-node.ts'

export const ID = '20270115-020011-ab12'
export const { signal } = new AbortController()

export const engine = {
  name: 'h1',
  docker: client,
  image: IMAGE,
  socket: '/var/run/docker.sock',
  pauses: createOwnPauses(),
  sentCopies: new Map(),
}

const [MMAP, READ] = process.arch === 'arm64' ? [222, 63] : [9, 0]

/** Maps the file `mapped`, and stores there what is written to the pipe /tmp/in. */
export const MAP_FILE = `head -c 4096 /dev/zero >mapped; mkfifo /tmp/in
perl -e 'open F, "+<mapped"; open I, "+</tmp/in"; $page = syscall ${MMAP}, 0, 4096, 3, 1, fileno(F), 0;
  1 while syscall(${READ}, fileno(I), $page, 3) > 0' >/dev/null 2>&1 &`

export const writeMapped = (word: string): string =>
  `printf ${word} >/tmp/in; until grep -q ${word} mapped; do sleep 0.05; done`

export const inVolume = (volume: string, script: string): Promise<string> =>
  docker(
    'run',
    '--rm',
    '--network',
    'none',
    '-v',
    `${volume}:/data`,
    '-w',
    '/data',
    BASE,
    'bash',
    '-ec',
    script,
  )

export const startWriter = async (t: TestContext, script: string, options: string[] = []) => {
  const name = `${TEST_PREFIX}copies-${randomBytes(3).toString('hex')}`
  t.after(() => sweep(name))
  const labels = ['-l', `${TEST_LABEL}=${name}`, '-l', `${LABEL.replica}=${name}/db/1`]
  await docker(
    'run',
    '-d',
    '--name',
    name,
    ...labels,
    ...options,
    '--network',
    'none',
    '-v',
    `${name}:/data`,
    '-w',
    '/data',
    BASE,
    'sleep',
    'infinity',
  )
  const write = (commands: string) => docker('exec', name, 'bash', '-ec', commands)
  await write(script)
  const request = (method: Partial<Consistency> = {}) => ({
    id: ID,
    volumes: [name],
    method: { ...DEFAULT_CONSISTENCY, ...method },
    whileStopped: (work: () => Promise<void>) => work(),
  })
  return {
    name,
    write,
    request,
    standby: copyName(name, 'standby', ID),
    copy: (method?: Partial<Consistency>) =>
      sendStandbyCopy(engine, engine, request(method), signal),
    status: () => docker('inspect', '-f', '{{.State.Status}}', name),
  }
}
