import type { LabHost } from './host.ts'

const bytesReceived = async (host: LabHost): Promise<number> => {
  const [, bytes] = /^\s*eth0:\s*(\d+)/m.exec(await host.exec(['cat', '/proc/net/dev'])) ?? []
  return Number(bytes)
}

/** What a host receives over its link while `work` runs. */
export const megabytesReceived = async (
  host: LabHost,
  work: () => Promise<unknown>,
): Promise<number> => {
  const before = await bytesReceived(host)
  await work()
  return ((await bytesReceived(host)) - before) / 1e6
}
