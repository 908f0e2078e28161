import { SerfnodeError } from '../../lib/errors.ts'
import { hasFields, isFlag, isListOf, isMap, isNumber, isText, mayBe } from '../../lib/is.ts'
import type { ProjectSpec, ServiceSpec } from './service-spec.ts'

/** In the codes of the HTTP API: the caller's mistake. */
export class SpecError extends SerfnodeError<'name' | 'payload'> {}

/** More than one host can run, and few enough to be told at once. */
const MOST_REPLICAS = 1_000
const MOST_SERVICES = 500

const NAME = /^[a-z0-9][a-z0-9_-]{0,62}$/
const SERVICE = /^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$/

const isCount = (value: unknown): boolean =>
  Number.isInteger(value) && Number(value) >= 0 && Number(value) <= MOST_REPLICAS

/** What each field must be; whoever may send one may run any container, so more is the engine's to check. */
const FIELDS: { readonly [K in keyof Required<ServiceSpec>]: (value: unknown) => boolean } = {
  version: (value) => typeof value === 'string' && /^[0-9a-f]{8,64}$/.test(value),
  replicas: isCount,
  image: isText,
  image_id: isText,
  image_mark: isText,
  image_digest: mayBe(isText),
  placement: hasFields({
    is_global: isFlag,
    is_once: isFlag,
    has_data: isFlag,
    memory: isNumber,
    cpus: isNumber,
    volumes: isListOf(isText),
    of_home: isListOf(isText),
    most_per_host: mayBe(isNumber),
    has_folder: isFlag,
    constraints: isListOf(hasFields({ key: isText, is: isFlag, value: isText })),
  }),
  container: isMap,
  host: isMap,
  container_name: mayBe(isText),
  files: isListOf((one) => isMap(one) && isText(one['path']) && isText(one['content'])),
  listens: isListOf(Number.isInteger),
  exposes: isListOf(Number.isInteger),
  has_udp: isFlag,
  ports: isListOf((one) => isMap(one) && Number.isInteger(one['target'])),
  networks: isListOf((one) => isMap(one) && isText(one['name']) && Array.isArray(one['aliases'])),
  aliases: isListOf((one) => typeof one === 'string' && SERVICE.test(one)),
  needs: isListOf((one) => isMap(one) && isText(one['service']) && isText(one['condition'])),
  restart: (value) => isMap(value) && isText(value['policy']),
  in_place: isFlag,
}

export const isServiceSpec = hasFields(FIELDS)

/** `shop/web`. */
export const isServiceKey = (key: string): boolean => {
  const [project = '', service = '', more] = key.split('/')
  return NAME.test(project) && SERVICE.test(service) && more === undefined
}

export const checkProjectName = (name: string): string => {
  if (NAME.test(name)) return name
  const expected = 'expected small letters, digits, _ and -, beginning with a letter or digit'
  throw new SpecError('name', `project ${JSON.stringify(name.slice(0, 70))}: ${expected}`)
}

/** The services that somebody sent. Throws SpecError. */
export const parseProjectSpec = (services: unknown): ProjectSpec => {
  const wrong = (what: string): SpecError => new SpecError('payload', `services: ${what}`)
  if (!isMap(services)) throw wrong('expected a map of services')
  const all = Object.entries(services)
  if (all.length > MOST_SERVICES) throw wrong(`${MOST_SERVICES} at most, not ${all.length}`)
  for (const [name, spec] of all) {
    if (!SERVICE.test(name)) throw wrong(`${JSON.stringify(name.slice(0, 70))} is not a valid name`)
    if (!isMap(spec)) throw wrong(`${name}: expected a map`)
    for (const [field, is] of Object.entries(FIELDS)) {
      if (!is(spec[field])) throw wrong(`${name}: ${field} is not valid`)
    }
  }
  return { services: services as ProjectSpec['services'] }
}

/** Numbers of replicas that somebody sent. Throws SpecError. */
export const parseReplicaCounts = (replicas: unknown): Record<string, number> => {
  if (isMap(replicas) && Object.values(replicas).every(isCount)) {
    return replicas as Record<string, number>
  }
  throw new SpecError(
    'payload',
    `replicas: expected a number from 0 to ${MOST_REPLICAS} for each service`,
  )
}
