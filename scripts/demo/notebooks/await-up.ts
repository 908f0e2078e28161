import type { DockerCli } from '../../setup/docker.ts'
import type { ReportProgress } from '../../setup/steps.ts'
import type { RunningNode } from '../demo.ts'
import { waitUntilUp } from '../wait-until-up.ts'

const UP_WITHIN_MS = 60_000

/** The container of a notebook server. */
export const serverContainer = (node: string): string => `ipython_app_${node}`

/** Resolves a role inside a notebook server. Throws if the name is unknown. */
export const resolve = async (docker: DockerCli, node: string, role: string): Promise<string> => {
  const line = await docker(['exec', serverContainer(node), 'getent', '-s', 'files', 'hosts', role])
  return line.split(/\s/)[0] ?? ''
}

const assertAnswers = async (port: number): Promise<void> => {
  const options = { signal: AbortSignal.timeout(2_000) }
  const { status } = await fetch(`http://127.0.0.1:${port}/api`, options)
  if (status !== 200) throw new Error(`port ${port} answers ${status}`)
}

/** Waits until both servers answer on their ports and resolve `rabbit`. */
export const awaitUp = (
  docker: DockerCli,
  nodes: RunningNode[],
  note: ReportProgress,
  signal: AbortSignal,
): Promise<void> => {
  const check = async ({ name, port }: { name: string; port: number }): Promise<void> => {
    await assertAnswers(port)
    await resolve(docker, name, 'rabbit')
  }
  return waitUntilUp(nodes, { withinMs: UP_WITHIN_MS, check, note, signal })
}
