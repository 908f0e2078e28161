import type { ServiceView } from '../../scheduler/service-view.ts'
import type { CommandContext } from '../command.ts'
import type { ProjectProgress } from '../hosts/host-client.ts'
import { printable } from '../output/printable.ts'
import type { Progress } from '../output/progress.ts'

/** What a service is doing, in a few words. */
export const describeServiceState = ({
  state,
  ready,
  wanted,
  replicas,
  trouble,
}: ServiceView): string => {
  if (state === 'ready') {
    const done = replicas.length > 0 && replicas.every((one) => one.state === 'done')
    return done ? 'done' : wanted === 1 ? 'ready' : `ready (${wanted})`
  }
  if (['stopping', 'stopped', 'failed'].includes(state)) return state
  const waiting = replicas.find((one) => one.waiting_for)?.waiting_for ?? []
  if (waiting.length > 0) return `waits for ${waiting.join(', ')}`
  return `${trouble ? 'rolling back' : state}${wanted > 1 ? ` (${ready} of ${wanted} ready)` : ''}`
}

/** Between two lines that only count the megabytes of an image. */
const COUNT_MS = 5_000

const stepOf = (text: string): string => text.replace(/\d+ of \d+ MB/g, '')

/** Shows each change on its way, and gives how it was at the end. */
export const followProject = async (
  states: AsyncIterable<ProjectProgress>,
  progress: Progress,
  { signal }: Pick<CommandContext, 'signal'>,
): Promise<readonly ServiceView[]> => {
  const said = new Map<string, { text: string; at: number }>()
  let last: readonly ServiceView[] = []
  for await (const { services } of states) {
    last = services
    if (progress.rewrites) {
      const open = services.filter(({ state }) => state !== 'ready' && state !== 'stopped')
      progress.update(
        open.map((one) => `${one.name} ${describeServiceState(one)}`).join(', ') || 'ready',
      )
      continue
    }
    for (const one of services) {
      const now = describeServiceState(one)
      const before = said.get(one.name)
      const at = performance.now()
      const isNews = before === undefined || stepOf(before.text) !== stepOf(now)
      if (!isNews && (before.text === now || at - before.at < COUNT_MS)) continue
      progress.update(printable(`${one.name}: ${now}`))
      said.set(one.name, { text: now, at })
    }
  }
  progress.done()
  signal.throwIfAborted()
  return last
}
