import type { Table } from '../cluster/store/table.ts'
import { hasFields, isFlag, isLike, isMapOf, mayBe } from '../lib/is.ts'
import { SchedulerError } from './desired-state.ts'
import type { ClusterView } from './view.ts'

/** The id of the host with this name or id. Throws WishError. */
export const resolveHostId = ({ work: { hosts } }: ClusterView, wanted: string): string => {
  const [found, second] = [...hosts].filter(([id, { name }]) => id === wanted || name === wanted)
  if (found && second) {
    throw new SchedulerError(
      'conflict',
      `several hosts are called ${wanted}; give an id: ${found[0]}, ${second[0]}`,
    )
  }
  if (found) return found[0]
  const names = [...hosts.values()].map(({ name }) => name).join(', ')
  throw new SchedulerError(
    'not-found',
    `there is no host ${wanted.slice(0, 70)}; there are: ${names}`,
  )
}

/** A label with an empty text is removed. */
type Given = { drained?: boolean; labels?: Record<string, string>; forget?: boolean }

const isGiven = hasFields({
  drained: mayBe(isFlag),
  forget: mayBe(isFlag),
  labels: mayBe(isMapOf(isLike(/^\P{C}{0,255}$/u))),
}) as (value: unknown) => value is Given

/** Writes what a person wants of a host. Throws WishError. */
export const updateHostSpec = (
  table: Table,
  view: ClusterView,
  host: string,
  given: unknown,
): void => {
  if (!isGiven(given)) {
    throw new SchedulerError(
      'payload',
      'drained and forget are true or false, and labels are short texts',
    )
  }
  const id = resolveHostId(view, host)
  if (given.forget) {
    if (view.presence.get(id) === 'here') {
      throw new SchedulerError('conflict', `${host} is up; first run there: serfnode leave`)
    }
    const births = Object.values(view.work.hosts.get(id)?.claims ?? {}).map(({ born }) => born)
    table.put(`order/${id}`, { forgotten: Math.max(0, ...births) })
    table.put(`host/${id}`, undefined)
    return
  }
  const before = view.work.orders.get(id)
  const labels = Object.entries({ ...before?.labels, ...given.labels }).filter(
    ([, text]) => text !== '',
  )
  const isDrained = given.drained ?? before?.isDrained ?? false
  table.put(`order/${id}`, { ...before, isDrained, labels: Object.fromEntries(labels) })
}
