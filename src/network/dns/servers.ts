import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { isResponsive, queryAddresses } from './client.ts'

/** Where the children ask, where dnsmasq asks for the rest of the zone, where the agent answers. */
export const DNS_ADDRESS = '127.0.0.1'
export const ZONE_ADDRESS = '127.0.0.2'
export const AGENT_ADDRESS = '127.0.0.3'
export const LOCAL_DNS_ADDRESSES = [DNS_ADDRESS, ZONE_ADDRESS, AGENT_ADDRESS]
export const DNS_PORT = 53

/**
 * Whether this node's own dnsmasq answers. Only that one knows `name`, and answers at once that it has
 * no AAAA.
 */
export const probeDnsmasq = async (name: string, timeoutMs: number): Promise<boolean> => {
  const ask = (type: 'A' | 'AAAA') =>
    queryAddresses({ host: DNS_ADDRESS, port: DNS_PORT, name, type, timeoutMs })
  try {
    const [v4, v6] = await Promise.all([ask('A'), ask('AAAA')])
    return v4.includes(ZONE_ADDRESS) && v6.length === 0
  } catch {
    // Silence, an error and a closed port all mean no.
    return false
  }
}

/** Whether one of the container's former servers answers. A far one may take its time. */
export const probeUpstream = (host: string): Promise<boolean> =>
  isResponsive({ host, port: DNS_PORT, timeoutMs: 750 })

/** Why the port cannot be opened; undefined when it can. Only asked while our dnsmasq is down. */
export const findPortProblem = async (): Promise<string | undefined> => {
  const udp = createSocket('udp4')
  const tcp = createServer()
  try {
    udp.bind(DNS_PORT, DNS_ADDRESS)
    await once(udp, 'listening')
    tcp.listen(DNS_PORT, DNS_ADDRESS)
    await once(tcp, 'listening')
    return undefined
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (code === 'EADDRINUSE') return `somebody else listens on port ${DNS_PORT}`
    return `port ${DNS_PORT} cannot be opened: ${message}`
  } finally {
    udp.close()
    tcp.close()
  }
}
