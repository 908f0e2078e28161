import { BlockList, isIP } from 'node:net'

// Loopback, link-local, multicast and cloud metadata addresses. A member that advertises one of
// these would make us send traffic to places that it cannot reach itself.
const BLOCKED_IPV4: [string, number][] = [
  ['0.0.0.0', 8],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['224.0.0.0', 4],
  ['240.0.0.0', 4],
  ['100.100.100.200', 32], // Alibaba's metadata
  ['168.63.129.16', 32], // Azure's host agent
  ['192.0.0.192', 32], // Oracle's metadata
]
const BLOCKED_IPV6: [string, number][] = [
  ['::', 96], // unspecified, loopback and IPv4-compatible addresses
  ['::ffff:0:0', 96],
  ['64:ff9b::', 96],
  ['64:ff9b:1::', 48],
  ['2002::', 16],
  ['fe80::', 10],
  ['ff00::', 8],
  ['fd00:ec2::254', 128], // Amazon's metadata
  ['fd20:ce::254', 128], // Google's metadata
]

// Separate lists, because a BlockList matches every IPv4 address against ::ffff:0:0/96.
const blockedIpv4 = new BlockList()
const blockedIpv6 = new BlockList()
for (const [net, bits] of BLOCKED_IPV4) blockedIpv4.addSubnet(net, bits, 'ipv4')
for (const [net, bits] of BLOCKED_IPV6) blockedIpv6.addSubnet(net, bits, 'ipv6')

/** Whether `text` is an IP address that another node may advertise. Rejects zones and names. */
export const isNodeAddress = (text: string): boolean => {
  const family = text.includes('%') ? 0 : isIP(text)
  if (family === 4) return !blockedIpv4.check(text, 'ipv4')
  return family === 6 && !blockedIpv6.check(text, 'ipv6')
}

/** Whether a member is at one of `addresses`, each of which is an IP or `ip:port`. */
export const matchesAddress = (
  addresses: readonly string[],
  { addr, port }: { addr: string; port: number },
): boolean => addresses.includes(addr) || addresses.includes(`${addr}:${port}`)
