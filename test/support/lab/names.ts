import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CACHE } from '../../../scripts/setup/paths.ts'
import { LabError } from './errors.ts'

/**
 * The network of every lab, in a switch of its own: labs do not see each other nor this machine.
 * The gateway answers that everything else is unreachable, and that it serves no DNS.
 */
export const SUBNET = '10.77.0'
export const GATEWAY = `${SUBNET}.1`

/** Below the OS's folder for temporary files, so that any later process finds the lab. */
export const LAB_FOLDERS = 'serfnode-lab-'

/** Images' layers, prepared once; the roots of the engines are made of them by hard links. */
export const STORES = join(CACHE, 'lab/stores')

/** Folders that this machine did not have: those in which every host has something of its own. */
export const CREATED_FOLDERS_FILE = join(CACHE, 'lab/made')

export const MAX_HOSTS = 99

export const isLabId = (text: string): boolean => /^[a-z0-9]{1,20}$/.test(text)

/** All that a lab leaves on this machine has its id in its name. */
export const labNames = (id: string) => {
  if (!isLabId(id)) {
    throw new LabError('bad_name', `lab ${id}: a lab's name is of 1 to 20 letters and digits`)
  }
  return {
    /** State, pid files and logs. */
    folder: join(tmpdir(), `${LAB_FOLDERS}${id}`),
    /** What the engines keep; beside the stores, since hard links do not leave a file system. */
    data: join(CACHE, 'lab/hosts', id),
    /** The network namespace that is the switch between the hosts. */
    netns: `snlab-${id}`,
    /** Parent of the cgroups of all containers, below each hierarchy. */
    cgroup: `snlab-${id}`,
  }
}

/** `h1`, `h2`, ... */
export const hostNames = (count: number): string[] => {
  if (!Number.isInteger(count) || count < 1 || count > MAX_HOSTS) {
    throw new LabError('bad_name', `a lab has 1 to ${MAX_HOSTS} hosts, not ${count}`)
  }
  return Array.from({ length: count }, (_, at) => `h${at + 1}`)
}

const numberOf = (host: string): number => Number(host.slice(1))

/** The address a host has unless it was given another. */
export const firstAddress = (host: string): string => `${SUBNET}.${10 + numberOf(host)}`

/** An address that nobody has: `wanted`, or one of those that no host begins with. */
export const nextAddress = (taken: readonly string[], wanted?: string): string => {
  const free = Array.from({ length: 100 }, (_, at) => `${SUBNET}.${110 + at}`)
  const address = wanted ?? free.find((each) => !taken.includes(each)) ?? ''
  const last = Number(
    address.startsWith(`${SUBNET}.`) ? address.slice(SUBNET.length + 1) : Number.NaN,
  )
  if (!Number.isInteger(last) || last < 2 || last > 254) {
    throw new LabError('bad_fault', `${address}: hosts have addresses of ${SUBNET}.0/24`)
  }
  if (taken.includes(address)) throw new LabError('bad_fault', `${address} is taken`)
  return address
}

/** A network card keeps its address when the machine is switched off and on again. */
export const macAddress = (host: string): string =>
  `02:77:00:00:00:${numberOf(host).toString(16).padStart(2, '0')}`
