// A consistent copy is first made on the volume's own host, so that no pause waits for the network.
import { type LocalVolumeEngine, type QuiesceRequest, quiesce } from './quiesce.ts'
import { volumePath, type Workspace } from './workspace.ts'

/** Makes `stages` a consistent copy of the request's volumes. */
export const fillStages = async (
  engine: LocalVolumeEngine,
  workspace: Workspace,
  request: QuiesceRequest,
  stages: readonly string[],
  signal: AbortSignal,
) => {
  const pairs = request.volumes.map((name, index) => [name, stages[index] ?? ''].map(volumePath))
  const bytes = await workspace.size(request.volumes)
  await workspace.assertRoom(stages[0] ?? '', bytes - (await workspace.size(stages)))
  for (const pair of pairs) await workspace.run('stage', ...pair)
  const restage = async (mode: string): Promise<void> => {
    await Promise.all(pairs.map((pair) => workspace.run('restage', ...pair, mode)))
  }
  return { ...(await quiesce(engine, request, restage, signal)), bytes }
}
