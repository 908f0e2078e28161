// Which login this machine uses for each host of a cluster.
import type { Member } from '../../api/client/api-types.ts'
import type { SshAddress } from '../../drivers/docker/endpoint/ssh-args.ts'
import type { HostView } from '../../views/placement-view.ts'
import { findRecordedLogin } from './cluster-labels.ts'
import type { RememberedCluster, RememberedHost } from './cluster-store.ts'
import { formatLogin, parseLogin } from './ssh-logins.ts'

/** What a host says about its cluster. */
export type HostRoster = {
  self: string
  hosts: readonly Pick<HostView, 'id' | 'name' | 'member' | 'labels' | 'left'>[]
  members: readonly Pick<Member, 'id' | 'addr'>[]
}

type KnownLogins = Pick<RememberedCluster, 'hosts' | 'user'>
type RosterHost = HostRoster['hosts'][number]

/** The hosts of `roster`, the answering one first. One without any address is left out. */
export const learnHosts = (known: KnownLogins, roster: HostRoster): RememberedHost[] =>
  roster.hosts
    .filter(({ left }) => !left)
    .toSorted((a, b) => Number(b.id === roster.self) - Number(a.id === roster.self))
    .flatMap((host) => learnHost(host, known, roster) ?? [])

const learnHost = (
  host: RosterHost,
  known: KnownLogins,
  roster: HostRoster,
): RememberedHost | undefined => {
  const { id, name } = host
  const before = known.hosts.find((each) => each.id === id)
  const record = findRecordedLogin(host)
  const recorded = record && formatLogin(record)
  if (before?.isTyped && (!recorded || before.recorded === recorded)) return { ...before, name }
  const address = record ?? findAdvertisedLogin(host, known, roster)
  const login = address && formatLogin({ ...address, ...(known.user && { user: known.user }) })
  if (!login || !parseLogin(login)) return before
  const key = before?.key ?? known.hosts.find((each) => each.key)?.key
  return { id, name, login, ...(recorded && { recorded }), ...(key && { key }) }
}

/** The address that the other hosts use, with the user and port of another host. */
const findAdvertisedLogin = (
  { member }: RosterHost,
  known: KnownLogins,
  { hosts, members }: HostRoster,
): SshAddress | undefined => {
  const host = members.find(({ id }) => id === member)?.addr
  const other = hosts.map(findRecordedLogin).find(Boolean) ?? parseLogin(known.hosts[0]?.login)
  return host === undefined ? undefined : { ...(other ?? { type: 'ssh', user: 'root' }), host }
}
