import { randomBytes } from 'node:crypto'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { until } from '../kit/until.ts'
import { filesOf } from './lab-files.ts'
import { type Sights, serfSights } from './sights.ts'

export type LabSerf = { host: LabHost; container: string; name: string; sights: Sights }

const PORT = 8946
/** The container's name. */
export const PLAIN = 'plain'
export const SERF_CONFIG = '/srv/plain.json'

const writeConfig = (host: LabHost, lab: Lab, more: Record<string, unknown>): Promise<void> =>
  host.write(
    SERF_CONFIG,
    JSON.stringify({
      node_name: `plain-${host.name}`,
      bind: `0.0.0.0:${PORT}`,
      // Docker's own bridge would be taken for the address of the host.
      advertise: `${host.address}:${PORT}`,
      rpc_addr: '127.0.0.1:8373',
      retry_join: lab.hosts
        .filter((each) => each !== host)
        .map((each) => `${each.address}:${PORT}`),
      ...more,
    }),
  )

/**
 * A bare serf on each host, on the host's network and with Serf's own settings, which knows the
 * addresses of all the others; in the place of those of before. Resolves when all know each other.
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
      PLAIN,
      '--network',
      'host',
      '-v',
      `${SERF_CONFIG}:/plain.json:ro`,
      // Of the image, but no node.
      '--label',
      'io.serfnode.helper=bench',
      '--entrypoint',
      '/usr/bin/serf',
      IMAGE,
      'agent',
      '-config-file=/plain.json',
    )
    const { log } = await filesOf(lab, host.name, PLAIN)
    const name = `plain-${host.name}`
    serfs.push({ host, container: PLAIN, name, sights: serfSights(log) })
  }
  await untilSerfsKnow(serfs, signal)
  return serfs
}

export const removeSerfs = async (lab: Lab): Promise<void> => {
  await Promise.all(lab.hosts.map((host) => host.docker('rm', '-fv', PLAIN).catch(() => '')))
}

/** Whether each lists each other one as alive. */
export const serfsKnow = (serfs: readonly LabSerf[]): boolean =>
  serfs.every(({ name, sights }) =>
    serfs.every((other) => other.name === name || sights.when(other.name, ['join'], 0)),
  )

/** They try again every 30 s only when the first one was not up yet. */
export const untilSerfsKnow = (serfs: readonly LabSerf[], signal: AbortSignal): Promise<true> =>
  until('the bare serfs know each other', () => serfsKnow(serfs) || undefined, {
    signal,
    withinMs: 120_000,
    everyMs: 50,
  })
