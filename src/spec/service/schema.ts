// Validates the project names, services and replica counts that clients send to the HTTP API.

import * as v from 'valibot'
import { SerfnodeError } from '../../lib/errors.ts'
import { dictionary, isJsonObject } from '../../lib/json-schemas.ts'
import { INGRESS_PROJECT, RESERVED_PROJECT_MESSAGE } from '../ingress/system-project.ts'
import { type AlertSettings, AlertSettingsSchema } from './policies.ts'
import { type ProjectHandler, ProjectHandlersSchema } from './project-handlers.ts'
import {
  MAX_REPLICAS,
  type ProjectSpec,
  ReplicaCountSchema,
  SERVICE_NAME_PATTERN,
  type ServiceSpec,
  ServiceSpecSchema,
} from './service-spec.ts'

/** An invalid request. The codes are those of the HTTP API. */
class SpecError extends SerfnodeError<'name' | 'payload'> {}

const MAX_SERVICES = 500

const PROJECT_NAME_PATTERN = /^[a-z0-9][a-z0-9_-]{0,62}$/

const quote = (name: string): string => JSON.stringify(name.slice(0, 70))

/** Whether `key` has the form `shop/web`. */
export const isServiceKey = (key: string): boolean => {
  const [project = '', service = '', extra] = key.split('/')
  return (
    PROJECT_NAME_PATTERN.test(project) && SERVICE_NAME_PATTERN.test(service) && extra === undefined
  )
}

/** Throws SpecError for the project that only hosts may change. */
export const checkUserProject = (name: string): string => {
  if (name !== INGRESS_PROJECT) return name
  throw new SpecError('name', RESERVED_PROJECT_MESSAGE, {
    steps: [{ text: 'to end it, remove the routes that this lists', command: 'serfnode ingress' }],
  })
}

/** Throws SpecError. */
export const checkProjectName = (name: string): string => {
  if (PROJECT_NAME_PATTERN.test(name)) return checkUserProject(name)
  const expected = 'expected lowercase letters, digits, _ and -, beginning with a letter or digit'
  throw new SpecError('name', `project ${quote(name)}: ${expected}`)
}

const invalid = (detail: string): SpecError => new SpecError('payload', `services: ${detail}`)

/** Throws SpecError. */
export const parseProjectSpec = (services: unknown): ProjectSpec => {
  if (!isJsonObject(services)) throw invalid('expected a map of services')
  const entries = Object.entries(services)
  if (entries.length > MAX_SERVICES) throw invalid(`${MAX_SERVICES} at most, not ${entries.length}`)
  for (const [name, spec] of entries) parseServiceSpec(name, spec)
  return { services: services as ProjectSpec['services'] }
}

/** Keeps fields that only a newer CLI knows. Throws SpecError. */
export const parseServiceSpec = (name: string, spec: unknown): ServiceSpec => {
  if (!SERVICE_NAME_PATTERN.test(name)) throw invalid(`${quote(name)} is not a valid name`)
  if (!isJsonObject(spec)) throw invalid(`${name}: expected a map`)
  const { issues } = v.safeParse(ServiceSpecSchema, spec, { abortEarly: true })
  if (issues) throw invalid(`${name}: ${String(issues[0].path?.[0].key)} is not valid`)
  return spec as ServiceSpec
}

/** Throws SpecError. */
export const parseProjectHandlers = (handlers: unknown): ProjectHandler[] => {
  const { success, output } = v.safeParse(ProjectHandlersSchema, handlers)
  if (success) return output
  throw new SpecError('payload', 'handlers: expected the handlers that up sends')
}

/** Throws SpecError. */
export const parseAlertSettings = (alerts: unknown): AlertSettings => {
  const { success, output } = v.safeParse(AlertSettingsSchema, alerts)
  if (success) return output
  throw new SpecError('payload', 'alerts: expected the settings that up sends')
}

/** Replica counts by service name. Throws SpecError. */
export const parseReplicaCounts = (replicas: unknown): Readonly<Record<string, number>> => {
  if (v.is(dictionary(ReplicaCountSchema), replicas)) return replicas
  throw new SpecError(
    'payload',
    `replicas: expected a number from 0 to ${MAX_REPLICAS} for each service`,
  )
}
