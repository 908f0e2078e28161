// A consistent copy is first made on the volume's own host, so that no pause waits for the network.
import { type LocalVolumeEngine, type QuiesceRequest, quiesce } from './quiesce.ts'
import { notesPath, volumePath, type Workspace } from './workspace.ts'

const MAX_CATCH_UPS = 3
/** Another round would not leave noticeably less for the pause. */
const SHORT_ROUND_MS = 2_000

/** The pause copies what was written during the last live round. `durationsMs` has all rounds so far. */
export const shouldCatchUp = (durationsMs: readonly number[]): boolean => {
  const [last = 0, previous = Number.POSITIVE_INFINITY] = durationsMs.toReversed()
  return durationsMs.length <= MAX_CATCH_UPS && last >= SHORT_ROUND_MS && last <= 0.7 * previous
}

/** Copies the first path of each pair to the second, while it is written to. Notes may follow the two. */
export const stageLive = async (
  workspace: Workspace,
  pairs: readonly string[][],
): Promise<void> => {
  const durationsMs: number[] = []
  // Another round would also flush the stage to the disk, which makes it slow to delete.
  const isCalm = async (): Promise<boolean> =>
    (await Promise.all(pairs.map(([source = '']) => workspace.run('is-calm', source)))).every(
      Boolean,
    )
  do {
    const [step, start] = [durationsMs.length === 0 ? 'stage' : 'catch-up', performance.now()]
    for (const pair of pairs) await workspace.run(step, ...pair)
    durationsMs.push(performance.now() - start)
  } while (shouldCatchUp(durationsMs) && !(await isCalm()))
}

/**
 * Makes `stages` a consistent copy of the request's volumes. With `notes`, it notes what it finds, and
 * relies on the notes of the copy `base`.
 */
export const fillStages = async (
  engine: LocalVolumeEngine,
  workspace: Workspace,
  request: QuiesceRequest,
  stages: readonly string[],
  signal: AbortSignal,
  notes?: { base: number | undefined },
) => {
  const pairs = request.volumes.map((name, index) => [name, stages[index] ?? ''].map(volumePath))
  const [bytes, staged] = await Promise.all([
    workspace.size(request.volumes),
    workspace.size(stages),
  ])
  await workspace.assertRoom(stages[0] ?? '', bytes - staged)
  const withNotes = (pair: string[], index: number): string[] =>
    notes ? [...pair, notesPath(stages[index] ?? ''), `${notes.base ?? ''}`] : pair
  await stageLive(workspace, pairs.map(withNotes))
  const restage = async (mode: string): Promise<void> => {
    await Promise.all(pairs.map((pair) => workspace.run('restage', ...pair, mode)))
  }
  return { ...(await quiesce(engine, request, restage, signal)), bytes }
}
