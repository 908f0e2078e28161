import type { HostClient } from '../api/host-client.ts'
import type { HostRoster } from './learn-hosts.ts'

/** Takes one round trip. */
export const readRoster = async (client: HostClient) => {
  const [placement, { members }] = await Promise.all([
    client.get('/v1/hosts'),
    client.get('/v1/members'),
  ])
  return { ...placement, members } satisfies HostRoster
}
