import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { ROOT } from '../../scripts/setup/paths.ts'
import { encodeToken } from '../../src/cluster/secret/token.ts'
import { docker, TEST_LABEL } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import { checkMachine } from '../../test/support/lab/requirements.ts'
import { type Answer, addressAt, type Order, type Outcome } from '../crowd/orders.ts'
import type { Context } from './context.ts'

export type Crowd = {
  /** Starts all of them, until all see all, and ends them. */
  measure: (kind: Order['kind'], withinMs: number) => Promise<Outcome>
}

/** Many members as plain processes of this machine, without an engine; nothing of them stays. */
export const openCrowd = async (context: Context, count: number): Promise<Crowd> => {
  checkMachine()
  const { cluster } = context
  const folder = join(cluster.folder, 'crowd')
  mkdirSync(folder)
  // Never started: the crowd takes its files.
  const image = cluster.container('image')
  await docker('create', '--name', image, '--label', `${TEST_LABEL}=${cluster.cluster}`, IMAGE)
  const program = ['--import', import.meta.resolve('tsx'), join(ROOT, 'bench/crowd/main.ts')]
  const child = spawn(
    'unshare',
    [
      '--net',
      '--mount',
      '--pid',
      '--fork',
      '--kill-child',
      '--mount-proc',
      process.execPath,
      ...program,
      image,
      folder,
      `${count}`,
    ],
    { cwd: ROOT, stdio: ['pipe', 'pipe', 'inherit'] },
  )
  const ended = once(child, 'exit')
  context.atEnd(async () => {
    child.stdin.end()
    await ended
  })
  child.stdin.on('error', () => {
    // It has ended: the missing answer says so.
  })
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const next = async (): Promise<Answer> => {
    const { value, done } = await answers.next()
    if (done) throw new Error('the crowd has ended')
    return JSON.parse(value)
  }
  await next()
  return {
    measure: async (kind, withinMs) => {
      const order: Order = { kind, withinMs, token: token(), key: randomKey().toString('base64') }
      child.stdin.write(`${JSON.stringify(order)}\n`)
      const answer = await next()
      if (answer === 'ready') throw new Error('the crowd answers out of turn')
      if ('failed' in answer) throw new Error(`a crowd of ${kind}s: ${answer.failed}`)
      return answer
    },
  }
}

const randomKey = (): Buffer => randomBytes(32)

const token = (): string =>
  encodeToken({ secret: randomKey(), epoch: 0, seeds: [{ address: `${addressAt(0)}:7946` }] })
