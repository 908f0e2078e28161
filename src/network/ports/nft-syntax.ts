import { normalizeIp } from '../../lib/ip.ts'
import type { NetworkRouter } from './port-route.ts'

export const block = (head: string, lines: readonly string[]): string =>
  [`${head} {`, ...lines.map((line) => `  ${line};`), '}'].join('\n')

export const toSet = (elements: readonly (string | number)[]): string =>
  `{ ${[...new Set(elements)].join(', ')} }`

export const toRouterMap = (networks: readonly NetworkRouter[]): string =>
  toSet(networks.map(({ subnet, router }) => `${normalizeIp(subnet)} : ${normalizeIp(router)}`))
