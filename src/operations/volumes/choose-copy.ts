// Which copy `promote` takes, and what it asks. Pure.

import { CommandError } from '../../lib/command-error.ts'
import { formatAge } from '../../spec/units.ts'
import type { CopyView } from '../../views/custody-view.ts'
import {
  describeCopy,
  findNewestCopy,
  listCopies,
  listCopyNames,
} from '../../views/diagnosis/copy-notes.ts'
import { listVolumes, nameOfHost, shortVolumeName } from '../../views/diagnosis/custody-notes.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { formatUtc } from '../../views/text/format.ts'
import { findHostView } from './host-access.ts'

/** `copy` is the name of any one volume of the copy, and `on` its host. */
export type CopyChoice = { copy?: string | undefined; on?: string | undefined }

/** Throws CommandError. */
export const chooseCopy = (
  placement: PlacementView,
  service: string,
  { copy: name, on }: CopyChoice,
): CopyView => {
  const hostId = on === undefined ? undefined : findHostView(placement, on).id
  const all = listCopies(placement).filter(({ services }) => services.includes(service))
  const copies = all.filter(({ to }) => to === (hostId ?? to))
  const hasName = (copy: CopyView): boolean =>
    listCopyNames(copy).some((each) => name === each || name === shortVolumeName(each))
  const [first, second] =
    name === undefined ? [findNewestCopy(placement, copies)] : copies.filter(hasName)
  if (first && !second) return first
  const listing = all.map((copy) => describeCopy(copy, placement)).join('\n')
  if (first)
    throw new CommandError('usage', `several hosts have ${name}`, {
      hint: `choose one with --on HOST:\n${listing}`,
    })
  const wanted = name ?? 'of known age on a host that answers'
  throw new CommandError('conflict', `${service} has no complete copy${listing && ` ${wanted}`}`, {
    hint: listing
      ? `name one with --copy NAME:\n${listing}`
      : [{ text: 'see what there is', command: 'serfnode volume ls' }],
  })
}

export const describePromotion = (
  copy: CopyView,
  placement: PlacementView,
  clock: number,
): string =>
  [describeCopyStart(copy, placement, clock), describeCurrentData(copy, placement)]
    .filter(Boolean)
    .join('; ')

/** Where the services start, and what they lack there. */
export const describeCopyStart = (
  copy: CopyView,
  placement: PlacementView,
  clock: number,
): string => {
  const { services, to, state, taken, final } = copy
  const data = `the ${state === 'superseded' ? 'superseded data' : 'copy'} of ${listVolumes(copy)}`
  const age = taken
    ? ` from ${formatUtc(taken)}, which is ${formatAge(clock - Date.parse(taken))} old`
    : ', whose age is unknown'
  const newer = listCopies(placement).find(
    (other) =>
      !other.lacks &&
      other.volumes.some((name) => copy.volumes.includes(name)) &&
      (other.taken ?? '') > (taken ?? ''),
  )
  return [
    `${services.join(', ')} will start on ${nameOfHost(placement, to)} with ${data}${age}, and ${final ? 'was taken after the stop' : 'without what was written later'}`,
    newer && `there is a newer copy: ${describeCopy(newer, placement)}`,
  ]
    .filter(Boolean)
    .join('; ')
}

const describeCurrentData = (copy: CopyView, { hosts, volumes = [] }: PlacementView) => {
  const host = hosts.find(({ id }) => id === copy.from)
  if (!host || host.left) return undefined
  if (!isHostReporting(host))
    return `if ${host.name} is only cut off, it may go on serving on its side`
  const hasData = volumes.some(
    (each) => each.host === host.id && each.state !== 'lost' && copy.volumes.includes(each.name),
  )
  return hasData ? `the present data on ${host.name} is kept under another name` : undefined
}
