// The specs of the deployed services, which no view has whole.
import * as v from 'valibot'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import type { HostClient } from '../../connect/api/host-client.ts'
import { isInProject, splitServiceKey } from '../../lib/replica-key.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import {
  isOneOffSpec,
  isSystemSpec,
  type ServiceSpec,
  ServiceSpecSchema,
} from '../../spec/service/service-spec.ts'
import { withDependencies } from '../lifecycle/service-graph.ts'

const PREFIX = 'service/'

const ServiceRecordSchema = v.object({
  key: v.pipe(v.string(), v.startsWith(PREFIX)),
  value: v.object({ spec: ServiceSpecSchema }),
})

/** By `PROJECT/NAME`. */
export type DeployedSpecs = ReadonlyMap<string, ServiceSpec>

export const readDeployedSpecs = async (host: HostClient): Promise<DeployedSpecs> =>
  new Map(
    (await host.get(`/v1/records/${STATE_TABLE}`)).records
      .filter((record) => v.is(ServiceRecordSchema, record))
      .filter(({ value: { spec } }) => !isOneOffSpec(spec) && !isSystemSpec(spec))
      .map(({ key, value }) => [key.slice(PREFIX.length), value.spec]),
  )

/** By the name of the service. */
export const selectSpecs = (specs: DeployedSpecs, project: string): Specs =>
  Object.fromEntries(
    [...specs].flatMap(([key, spec]) =>
      isInProject(key, project) ? [[splitServiceKey(key)[1], spec]] : [],
    ),
  )

export const withNeeded = (names: readonly string[], specs: Specs): string[] =>
  withDependencies(names, (name) => specs[name]?.needs.map(({ service }) => service))
