import { readdir, readFile } from 'node:fs/promises'
import { HOST_NODE } from '../../../../src/runtime/labels.ts'
import { INGRESS_PROJECT } from '../../../../src/spec/ingress/system-project.ts'
import { listDescendants } from '../../lab/freeze.ts'
import type { LabHost } from '../../lab/host.ts'
import { PROJECT } from '../app/compose-file.ts'
import { engineOf, listRunning } from './engines.ts'

/** What Serfnode uses on one host. */
export type Resources = {
  /** Resident memory and open descriptors of all processes in its nodes, its router and its proxy. */
  memoryMb: number
  descriptors: number
  /** Volumes other than the database's and its copies, and the engine's files of containers, such as logs. */
  diskMb: number
  /** The number of containers, volumes and networks, without the running replicas, which change hosts. */
  objects: number
  images: number
}

const OWN_CONTAINERS = [HOST_NODE, 'serfnode-router', 'watcher']
const DISK_USAGE = `du -smc --exclude ${PROJECT}_data* /var/lib/docker/volumes /var/lib/docker/containers`

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

/** A process that has exited meanwhile counts as nothing. */
const measureProcess = async (folder: string) => {
  const status = await readFile(`${folder}/status`, 'utf8').catch(() => '')
  const descriptors = await readdir(`${folder}/fd`).catch(() => [])
  return { kilobytes: Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1] ?? 0), open: descriptors.length }
}

export const measureResources = async (host: LabHost): Promise<Resources> => {
  const engine = await engineOf(host)
  // The engine's pids are those of the host's namespace.
  const proc = `/proc/${await host.pid()}/root/proc`
  const pids: number[] = []
  const own = [
    ...(await engine.listContainers({ names: OWN_CONTAINERS })),
    ...(await engine.listContainers({ labels: [`com.docker.compose.project=${INGRESS_PROJECT}`] })),
  ]
  for (const { Id } of own) {
    const { Pid } = (await engine.inspectContainer(Id)).State
    pids.push(Pid, ...(await listDescendants(Pid, proc)))
  }
  const processes = await Promise.all(pids.map((pid) => measureProcess(`${proc}/${pid}`)))
  const lists = [engine.listContainers({ all: true }), engine.listVolumes(), engine.listNetworks()]
  const objects = sum((await Promise.all(lists)).map(({ length }) => length))
  const replicas = await listRunning([host])
  // du fails if a file goes while it reads, but still prints the total.
  const { stdout } = await host.tryExec(DISK_USAGE.split(' '))
  return {
    memoryMb: Math.round(sum(processes.map(({ kilobytes }) => kilobytes)) / 1024),
    descriptors: sum(processes.map(({ open }) => open)),
    diskMb: Number(/(\d+)\ttotal/.exec(stdout)?.[1]),
    objects: objects - replicas.length,
    images: (await engine.listImages()).length,
  }
}
