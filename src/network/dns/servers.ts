import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { isResponsive, queryAddresses } from './client.ts'

/**
 * The dnsmasq that children query, the dnsmasq for the rest of the zone, and the agent's responder.
 */
export const DNS_ADDRESS = '127.0.0.1'
export const ZONE_ADDRESS = '127.0.0.2'
export const AGENT_ADDRESS = '127.0.0.3'
export const LOCAL_DNS_ADDRESSES = [DNS_ADDRESS, ZONE_ADDRESS, AGENT_ADDRESS]
export const DNS_PORT = 53

/**
 * Whether this node's dnsmasq answers. No other server knows the probe `name`, and answers at once
 * that it has no AAAA record.
 */
export const probeDnsmasq = async (name: string, timeoutMs: number): Promise<boolean> => {
  const query = (type: 'A' | 'AAAA') =>
    queryAddresses({ host: DNS_ADDRESS, port: DNS_PORT, name, type, timeoutMs })
  try {
    const [v4, v6] = await Promise.all([query('A'), query('AAAA')])
    return v4.includes(ZONE_ADDRESS) && v6.length === 0
  } catch {
    // A timeout, an error response and a closed port all mean no.
    return false
  }
}

/** Whether an upstream server answers. The timeout allows for a distant one. */
export const probeUpstream = (host: string): Promise<boolean> =>
  isResponsive({ host, port: DNS_PORT, timeoutMs: 750 })

/**
 * Why the DNS port cannot be opened; undefined if it can. Call it only while our dnsmasq is down.
 */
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
    if (code === 'EADDRINUSE') return `another program listens on port ${DNS_PORT}`
    return `port ${DNS_PORT} cannot be opened: ${message}`
  } finally {
    udp.close()
    tcp.close()
  }
}
