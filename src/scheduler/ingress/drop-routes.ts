// The part of ingress that every `up` and `down` needs.
import * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import { dictionary } from '../../lib/json-schemas.ts'
import { isOneOffSpec } from '../../spec/service/service-spec.ts'
import { getRecord } from '../records/define-record.ts'
import { acmeDnsCodec, routeCodec, serviceCodec } from '../records/kinds.ts'

const EmptyRequestSchema = v.optional(v.strictObject({ routes: dictionary(v.strictTuple([])) }))

/** Whether an `up` has to load the code for routes. `request` is its field `ingress`. */
export const concernsIngress = (table: Pick<Table, 'records'>, request: unknown): boolean =>
  !v.is(EmptyRequestSchema, request) ||
  table
    .records()
    .some(({ key }) => [routeCodec, acmeDnsCodec].some(({ prefix }) => key.startsWith(prefix)))

/** Removes the routes and credentials of a project's removed services, whichever host has removed those. */
export const dropUnusedRoutes = (table: Table, project: string): void => {
  const listNames = ({ prefix }: { prefix: string }): string[] =>
    table
      .records()
      .flatMap(({ key }) =>
        key.startsWith(`${prefix}${project}/`) ? key.slice(prefix.length) : [],
      )
  const isDeployed = (serviceKey: string): boolean => {
    const service = getRecord(table, serviceCodec, serviceKey)
    return service !== undefined && !service.deleting && !isOneOffSpec(service.spec)
  }
  for (const name of listNames(routeCodec))
    if (!isDeployed(name)) table.put(routeCodec.key(name), undefined)
  const dnsKey = acmeDnsCodec.key(project)
  if (table.get(dnsKey)?.value && !listNames(serviceCodec).some(isDeployed))
    table.put(dnsKey, undefined)
}
