import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { ChildSettings } from '../../spec/types.ts'
import { portName } from './advertised-ports.ts'

type Named = Pick<ChildSettings, 'ports' | 'expose'>

/** The ports on which a child listens, as far as it or its image names them. */
export const declaredPorts = (
  { ports, expose }: Named,
  container: { Config: Pick<ContainerInspect['Config'], 'ExposedPorts'> } | undefined,
): string[] => [
  ...[...ports, ...expose].map(portName),
  ...Object.keys(container?.Config.ExposedPorts ?? {}),
]

/**
 * The ports that a node's service goes on without while some of its children are ill. Undefined: there is
 * nothing left to go on with, or another child is down.
 */
export const unavailablePorts = (
  children: readonly { name: string; ports: readonly string[] }[],
  { up, ill }: { up: readonly string[]; ill: readonly string[] },
): string[] | undefined => {
  if (ill.length === 0 || up.length + ill.length < children.length) return undefined
  const portsOf = (names: readonly string[]) =>
    new Set(children.filter(({ name }) => names.includes(name)).flatMap(({ ports }) => ports))
  const left = portsOf(up)
  const out = [...portsOf(ill)].filter((port) => !left.has(port))
  return left.size > 0 || (up.length > 0 && out.length === 0) ? out : undefined
}
