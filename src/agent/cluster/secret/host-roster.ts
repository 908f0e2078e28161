import type { HostRoster } from '../../../cluster/secret/replace/messages.ts'
import type { TableEntry } from '../../../cluster/store/entry.ts'
import { hasAnnouncedLeave } from '../../../scheduler/departed-hosts.ts'
import { hostCodec, hostSpecCodec } from '../../../scheduler/records/kinds.ts'
import { createStateDecoder } from '../../../scheduler/records/state-reader.ts'
import { isOldHost } from '../../../spec/versions/version-floor.ts'

/** Reads the scheduler's table instead of its view, which may not show a removal yet. */
export const readHostRoster = (entries: readonly TableEntry[]): HostRoster => {
  const prefixes = [hostCodec.prefix, hostSpecCodec.prefix]
  const state = createStateDecoder()(
    entries.filter(({ key }) => prefixes.some((prefix) => key.startsWith(prefix))),
  )
  const hosts = [...state.hosts].filter(([id]) => !hasAnnouncedLeave(state, id))
  return {
    hosts: hosts.map(([id, host]) => ({
      id,
      name: host.name,
      member: host.member,
      is_outdated: isOldHost(host),
    })),
    removed: [...state.hostSpecs].flatMap(([id, { removed }]) =>
      removed ? [id, removed.member] : [],
    ),
  }
}
