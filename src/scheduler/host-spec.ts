// A user's edits of a host: drain, undrain, label, leave and forget.

import * as v from 'valibot'
import type { Table } from '../cluster/store/table.ts'
import { dictionary, nonArrayObject } from '../lib/json-schemas.ts'
import { shellQuote } from '../lib/strings.ts'
import { outlivesHost } from './custody/orphaned-volumes.ts'
import { describeAbsence, hasAnnouncedLeave } from './departed-hosts.ts'
import { SchedulerError } from './desired-state.ts'
import { isDown } from './liveness.ts'
import { checkSpareHost } from './members/member-edits.ts'
import { putRecord } from './records/define-record.ts'
import { hostCodec, hostSpecCodec, volumeCodec } from './records/kinds.ts'
import { hostName } from './state.ts'
import type { ClusterView } from './view.ts'

const HostUpdateSchema = nonArrayObject({
  drained: v.optional(v.boolean()),
  allow_outage: v.optional(v.boolean()),
  forget: v.optional(v.boolean()),
  leaving: v.optional(v.boolean()),
  /** An empty string removes the label. */
  labels: v.optional(dictionary(v.pipe(v.string(), v.regex(/^\P{C}{0,255}$/u)))),
})

/** Applies the body of a request to the host with this name or id. Throws SchedulerError. */
export const updateHostSpec = (
  table: Table,
  view: ClusterView,
  nameOrId: string,
  update: unknown,
): void => {
  if (!v.is(HostUpdateSchema, update)) {
    const expected =
      'drained, leaving and forget must be true or false, and labels must be short strings'
    throw new SchedulerError('payload', expected)
  }
  if ('identity' in update) {
    throw new SchedulerError('conflict', "identity: this node has no copy of another host's")
  }
  const id = resolveHostId(view, nameOrId, update.forget ? 'absent' : 'present')
  if (update.forget) {
    if (view.liveness.get(id) === 'up') {
      throw new SchedulerError('conflict', `${nameOrId} is up`, {
        steps: [{ text: 'first run there', command: 'serfnode leave', is_local: true }],
      })
    }
    // In this order, so that no peer sees the removal alone and starts a service empty.
    giveUpVolumes(table, view, id)
    forgetHost(table, view, id)
    return
  }
  if (update.leaving && id !== view.self) {
    throw new SchedulerError('conflict', `only ${nameOrId} itself can say that it leaves`)
  }
  const shortage = update.drained && !update.allow_outage && checkSpareHost(id, view)
  if (shortage) throw cannotSpare(toNameOrId(view, id), shortage)
  const { leavingMember: earlier, allowsOutage, ...current } = view.state.hostSpecs.get(id) ?? {}
  const labels = Object.entries({ ...current.labels, ...update.labels })
  // A host that is undrained stays.
  const isLeaving = update.leaving ?? (earlier !== undefined && update.drained !== false)
  const leavingMember = update.leaving ? view.state.hosts.get(id)?.member : earlier
  putRecord(table, hostSpecCodec, id, {
    ...current,
    ...(isLeaving && leavingMember !== undefined && { leavingMember }),
    ...((update.drained === undefined ? allowsOutage : update.drained && update.allow_outage) && {
      allowsOutage: true,
    }),
    isDrained: isLeaving || (update.drained ?? current.isDrained ?? false),
    labels: Object.fromEntries(labels.filter(([, value]) => value !== '')),
  })
}

/** The id only if another host has the same name. */
const toNameOrId = ({ state }: ClusterView, id: string): string => {
  const name = hostName(state, id)
  return [...state.hosts.values()].filter((each) => each.name === name).length > 1 ? id : name
}

const cannotSpare = (name: string, shortage: string): SchedulerError =>
  new SchedulerError('conflict', `${name} cannot be drained: ${shortage}`, {
    steps: [
      { text: 'wait until all members are ready; see', command: 'serfnode ps' },
      {
        text: 'or',
        command: `serfnode host drain ${shellQuote(name)} --allow-outage`,
        warning: 'takes that service offline',
      },
    ],
  })

const giveUpVolumes = (table: Table, { state }: ClusterView, id: string): void => {
  for (const [key, volume] of state.volumes) {
    if (volume.host !== id) continue
    const orphan = { ...volume, state: 'lost' as const }
    putRecord(table, volumeCodec, key, outlivesHost(state, volume) ? orphan : undefined)
  }
}

const forgetHost = (table: Table, { state }: ClusterView, id: string): void => {
  const { claims = {}, member = '' } = state.hosts.get(id) ?? {}
  const forgottenUntil = Math.max(0, ...Object.values(claims).map(({ claimedAt }) => claimedAt))
  putRecord(table, hostSpecCodec, id, { forgottenUntil, removed: { member, at: table.now() } })
  table.put(hostCodec.key(id), undefined)
}

/**
 * A machine that has left and joined again is two hosts with one name, and `meant` says which it is.
 * Throws SchedulerError unless exactly one host matches.
 */
export const resolveHostId = (
  { state, liveness }: ClusterView,
  nameOrId: string,
  meant: 'present' | 'absent' = 'present',
): string => {
  const { hosts } = state
  const named = [...hosts].flatMap(([id, { name }]) =>
    id === nameOrId || name === nameOrId ? id : [],
  )
  const fitting = named.filter((id) => hasAnnouncedLeave(state, id) === (meant === 'absent'))
  const [first, second] = fitting.length > 0 ? fitting : named
  if (second !== undefined) {
    const list = named.map(
      (id) => `${id} ${isDown(liveness.get(id)) ? describeAbsence(state, id) : 'is up'}`,
    )
    const message = `several hosts are called ${nameOrId}; use an id: ${list.join(', ')}`
    throw new SchedulerError('conflict', message)
  }
  if (first !== undefined) return first
  const names = [...hosts.values()].map(({ name }) => name).join(', ')
  const message = `there is no host ${nameOrId.slice(0, 70)}; there are: ${names}`
  throw new SchedulerError('not-found', message)
}
