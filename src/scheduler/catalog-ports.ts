import type { CatalogService } from '../cluster/catalog/replicas/schema.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'

/** A range in `expose` would otherwise repeat thousands of ports for each replica. */
const MAX_PORTS = 64

/** An image often exposes ports that the service does not use, so the file's take their place. */
export const toCatalogPorts = ({
  container,
  exposes,
  networking,
}: ServiceSpec): CatalogService['ports'] => {
  const declared = Object.keys(container.ExposedPorts ?? {})
  const keys = (declared.length > 0 ? declared : exposes.map(String)).map((key) =>
    key.includes('/') ? key : `${key}/tcp`,
  )
  return [...new Set(keys)].slice(0, MAX_PORTS).flatMap((key) => {
    const [digits, protocol] = key.split('/')
    const number = Number(digits)
    if (!isPort(number) || (protocol !== 'tcp' && protocol !== 'udp')) return []
    const binding = networking?.ports.find(
      (port) => port.target === number && port.protocol === protocol && !port.address,
    )
    const published = Number(binding?.published)
    return { number, protocol, ...(isPort(published) && { published }) }
  })
}

const isPort = (number: number): boolean =>
  Number.isInteger(number) && number > 0 && number < 65_536
