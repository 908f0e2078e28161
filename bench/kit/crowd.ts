import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { ROOT } from '../../scripts/setup/paths.ts'
import { encodeToken } from '../../src/cluster/secret/token.ts'
import { docker, TEST_LABEL } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import { checkMachine } from '../../test/support/lab/requirements.ts'
import {
  type CrowdRequest,
  type CrowdResponse,
  type CrowdResult,
  slotAddress,
} from '../crowd/protocol.ts'
import type { ScenarioContext } from './scenario.ts'

type Crowd = {
  /** Starts all members, waits for convergence, and kills them. */
  measure: (kind: CrowdRequest['kind'], withinMs: number) => Promise<CrowdResult>
}

/** Prepares many members as plain processes, without Docker. They leave nothing behind. */
export const openCrowd = async (context: ScenarioContext, count: number): Promise<Crowd> => {
  checkMachine()
  const { cluster } = context
  const folder = mkdtempSync(join(cluster.folder, 'crowd-'))
  // This container is never started: only its files are used.
  const image = cluster.container(basename(folder))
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
  const exited = once(child, 'exit')
  context.atEnd(async () => {
    child.stdin.end()
    await exited
  })
  child.stdin.on('error', () => {
    // The process has exited, which `next` reports.
  })
  const responses = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const next = async (): Promise<CrowdResponse> => {
    const { value, done } = await responses.next()
    if (done) throw new Error('the crowd process exited')
    return JSON.parse(value)
  }
  await next()
  return {
    measure: async (kind, withinMs) => {
      const request: CrowdRequest = {
        kind,
        withinMs,
        token: token(),
        key: randomKey().toString('base64'),
      }
      child.stdin.write(`${JSON.stringify(request)}\n`)
      const response = await next()
      if (response === 'ready') throw new Error('the crowd process sent an unexpected "ready"')
      if ('failed' in response) throw new Error(`a crowd of ${kind}s: ${response.failed}`)
      return response
    },
  }
}

const randomKey = (): Buffer => randomBytes(32)

const token = (): string =>
  encodeToken({ secret: randomKey(), epoch: 0, seeds: [{ address: `${slotAddress(0)}:7946` }] })
