import type { NodeInfo } from '../catalog/node-info.ts'
import type { MemberLocation } from './way.ts'

/** A port on which a service listens, and the numbers that its address has for it. */
export type ServicePort = { inside: number; protocol: string; outside: readonly number[] }

/** The ports of a service, without those of its node. */
export const servicePorts = ({ ports }: NodeInfo, { nodePorts }: MemberLocation): ServicePort[] =>
  Object.entries(ports).flatMap(([key, numbers]) => {
    const [inside = '', protocol = ''] = key.split('/')
    const outside = numbers.filter((one) => !nodePorts.has(one))
    if (outside.length === 0) return []
    return [{ inside: Number(inside), protocol, outside: outside.map(Number) }]
  })
