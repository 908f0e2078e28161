import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CACHE } from '../../../scripts/setup/paths.ts'
import { LabError } from './errors.ts'

/**
 * The subnet of every lab. Each has its own switch, so labs see neither each other nor this machine.
 * The gateway reports everything else as unreachable, and serves no DNS.
 */
export const SUBNET = '10.77.0'
export const GATEWAY = `${SUBNET}.1`

/** The prefix of lab folders in the system's temporary folder, where any later process can find them. */
export const LAB_FOLDERS = 'serfnode-lab-'

/** Image layers that are prepared once. The engines' data folders hard-link to them. */
export const STORES = join(CACHE, 'lab/stores')

/** Lists the mount points that hosts had to create on this machine. */
export const CREATED_FOLDERS_FILE = join(CACHE, 'lab/made')

const MAX_HOSTS = 99

export const isLabId = (text: string): boolean => /^[a-z0-9]{1,20}$/.test(text)

/** Everything that a lab creates on this machine has its id in its name. */
export const labNames = (id: string) => {
  if (!isLabId(id)) {
    throw new LabError('bad_name', `lab ${id}: the name must be 1 to 20 letters and digits`)
  }
  const folder = join(tmpdir(), `${LAB_FOLDERS}${id}`)
  return {
    /** State, pid files and logs. */
    folder,
    /** The engines' data. It is next to the stores because hard links cannot cross file systems. */
    data: join(CACHE, 'lab/hosts', id),
    /** The pid file and log of the switch between the hosts. */
    switchFolder: join(folder, 'switch'),
    /** The parent cgroup of all containers, in each hierarchy. */
    cgroup: `snlab-${id}`,
  }
}

/** `h1`, `h2`, ... */
export const hostNames = (count: number): string[] => {
  if (!Number.isInteger(count) || count < 1 || count > MAX_HOSTS) {
    throw new LabError('bad_name', `a lab has 1 to ${MAX_HOSTS} hosts, not ${count}`)
  }
  return Array.from({ length: count }, (_, index) => `h${index + 1}`)
}

const hostNumber = (host: string): number => Number(host.slice(1))

/** The initial address of a host. */
export const firstAddress = (host: string): string => `${SUBNET}.${10 + hostNumber(host)}`

/** An unused address: `requested`, or one outside the range of initial addresses. */
export const nextAddress = (taken: readonly string[], requested?: string): string => {
  const free = Array.from({ length: 100 }, (_, index) => `${SUBNET}.${110 + index}`)
  const address = requested ?? free.find((candidate) => !taken.includes(candidate)) ?? ''
  const last = Number(
    address.startsWith(`${SUBNET}.`) ? address.slice(SUBNET.length + 1) : Number.NaN,
  )
  if (!Number.isInteger(last) || last < 2 || last > 254) {
    throw new LabError('bad_fault', `${address}: hosts have addresses of ${SUBNET}.0/24`)
  }
  if (taken.includes(address)) throw new LabError('bad_fault', `${address} is taken`)
  return address
}

/** Derived from the host's name, so that it survives a reboot. */
export const macAddress = (host: string): string =>
  `02:77:00:00:00:${hostNumber(host).toString(16).padStart(2, '0')}`
