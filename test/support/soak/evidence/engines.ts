import { connectDocker, type Docker } from '../../../../src/drivers/docker/client.ts'
import { engineSocket } from '../../lab/engine.ts'
import type { LabHost } from '../../lab/host.ts'
import { PROJECT } from '../app/compose-file.ts'

const COMPOSE = 'com.docker.compose'

/** A container of the app that an engine lists as running. */
export type RunningReplica = { host: string; service: string; number: number; container: string }

export const engineOf = async (host: LabHost): Promise<Docker> =>
  connectDocker({ socketPath: engineSocket(await host.pid()), timeoutMs: 30_000 })

export const listRunning = async (hosts: readonly LabHost[]): Promise<RunningReplica[]> => {
  const lists = hosts.map(async (host) => {
    const labels = [`${COMPOSE}.project=${PROJECT}`]
    return (await (await engineOf(host)).listContainers({ labels })).map(({ Id, Labels }) => ({
      host: host.name,
      service: Labels[`${COMPOSE}.service`] ?? '',
      number: Number(Labels[`${COMPOSE}.container-number`]),
      container: Id,
    }))
  })
  return (await Promise.all(lists)).flat()
}

export const executeSql = (host: LabHost, container: string, statement: string): Promise<string> =>
  host.docker('exec', container, 'psql', '-U', 'postgres', '-Atc', statement)

/** The ids in the table, read in the database's own container. */
export const readRows = async (host: LabHost, container: string): Promise<string[]> =>
  (await executeSql(host, container, 'SELECT id FROM rows')).split('\n')
