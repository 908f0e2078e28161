import { randomBytes } from 'node:crypto'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { until } from '../kit/until.ts'
import { type MemberLog, serfMemberLog } from './member-log.ts'
import { findContainerFiles } from './watched-node.ts'

export type LabSerf = { host: LabHost; container: string; name: string; memberLog: MemberLog }

const PORT = 8946
/** The name of the bare Serf container on each host. */
export const SERF_CONTAINER = 'plain'
export const SERF_CONFIG = '/srv/plain.json'

const writeConfig = (host: LabHost, lab: Lab, overrides: Record<string, unknown>): Promise<void> =>
  host.write(
    SERF_CONFIG,
    JSON.stringify({
      node_name: `plain-${host.name}`,
      bind: `0.0.0.0:${PORT}`,
      // Otherwise Serf would advertise the address of Docker's bridge.
      advertise: `${host.address}:${PORT}`,
      rpc_addr: '127.0.0.1:8373',
      retry_join: lab.hosts
        .filter((peer) => peer !== host)
        .map((peer) => `${peer.address}:${PORT}`),
      ...overrides,
    }),
  )

/**
 * Starts a bare Serf agent on each host, replacing any earlier one. Each uses the host's network and
 * Serf's defaults, and has all the others as seeds. Resolves when they all know each other.
 */
export const startSerfs = async (
  lab: Lab,
  signal: AbortSignal,
  settings: Record<string, unknown> = {},
): Promise<LabSerf[]> => {
  await removeSerfs(lab)
  const encrypt_key = randomBytes(32).toString('base64')
  const serfs: LabSerf[] = []
  for (const host of lab.hosts) {
    await writeConfig(host, lab, { encrypt_key, ...settings })
    await host.docker(
      'run',
      '-d',
      '--name',
      SERF_CONTAINER,
      '--network',
      'host',
      '-v',
      `${SERF_CONFIG}:/plain.json:ro`,
      // The label marks it as not a node.
      '--label',
      'io.serfnode.helper=bench',
      '--entrypoint',
      '/usr/bin/serf',
      IMAGE,
      'agent',
      '-config-file=/plain.json',
    )
    const { log } = await findContainerFiles(lab, host.name, SERF_CONTAINER)
    const name = `plain-${host.name}`
    serfs.push({ host, container: SERF_CONTAINER, name, memberLog: serfMemberLog(log) })
  }
  await untilSerfsConverged(serfs, signal)
  return serfs
}

export const removeSerfs = async (lab: Lab): Promise<void> => {
  await Promise.all(
    lab.hosts.map((host) => host.docker('rm', '-fv', SERF_CONTAINER).catch(() => '')),
  )
}

/** Whether every agent lists every other one as alive. */
export const areSerfsConverged = (serfs: readonly LabSerf[]): boolean =>
  serfs.every(({ name, memberLog }) =>
    serfs.every((other) => other.name === name || memberLog.when(other.name, ['join'], 0)),
  )

/** Can be slow: an agent that finds no seed retries only every 30 s. */
export const untilSerfsConverged = (
  serfs: readonly LabSerf[],
  signal: AbortSignal,
): Promise<true> =>
  until('the bare Serf agents know each other', () => areSerfsConverged(serfs) || undefined, {
    signal,
    withinMs: 120_000,
    everyMs: 50,
  })
