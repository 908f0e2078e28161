// The routes in a node's `up` and its preview.

import * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import {
  createRouteCheck,
  describeIngressPort,
  findPublishedPort,
  findRoutingObstacle,
  MOVE_INGRESS,
} from '../../spec/ingress/check-routes.ts'
import {
  type IngressRequest,
  IngressRequestSchema,
  type RouteProblem,
} from '../../spec/ingress/ingress-request.ts'
import { planRoutes } from '../../spec/ingress/plan-routes.ts'
import type { ProjectSpec } from '../../spec/service/service-spec.ts'
import { SchedulerError } from '../desired-state.ts'
import { getRecord } from '../records/define-record.ts'
import { serviceCodec } from '../records/kinds.ts'
import type { ClusterState } from '../state.ts'
import { readAcmeDns, setAcmeDns } from './acme-dns.ts'
import { findImpostor, listDeployedSpecs } from './impostors.ts'
import { readStoredRoutes, setRoutes } from './routes.ts'
import { readIngressSettings } from './settings.ts'

type RouteChange = ProjectSpec & {
  project: string
  /** A request without it changes no route. */
  ingress?: unknown
  without?: readonly string[] | undefined
}

/** Throws SchedulerError: `payload` for a malformed request, `conflict` if it endangers a trusted proxy. */
export const previewRoutes = (
  table: Pick<Table, 'get' | 'now'>,
  state: ClusterState,
  { project, services, ingress, without }: RouteChange,
) => {
  const request: IngressRequest =
    ingress === undefined || ingress === null
      ? { routes: {}, acme_dns: readAcmeDns(table, project) }
      : parseRequest(ingress)
  const [stored, settings, nowMs] = [
    readStoredRoutes(table, state),
    readIngressSettings(table),
    table.now(),
  ]
  const toKey = (name: string): string => toServiceKey(project, name)
  const specs = new Map([
    ...listDeployedSpecs(state).filter(([key]) => !without?.map(toKey).includes(key)),
    ...Object.entries(services).map(([name, spec]) => [toKey(name), spec] as const),
  ])
  const isRequested = (key: string): boolean => Object.keys(services).map(toKey).includes(key)
  const impostor = findImpostor(settings.trustedProxies?.services ?? [], specs, isRequested)
  if (impostor) throw new SchedulerError('conflict', impostor)
  const plan = planRoutes({ ...state, stored, settings, nowMs }, project, request, without)
  const problems = plan.problems.length > 0 ? plan.problems : checkEach(request, services, nowMs)
  return { request, stored, routes: plan.routes, problems, ports: Object.values(settings.ports) }
}

/** Throws SchedulerError, or returns the edit that stores the routes, once the services are stored. */
export const prepareRoutes = (
  table: Table,
  state: ClusterState,
  change: RouteChange,
): (() => void) => {
  const { project, services } = change
  const { request, routes, problems, ports } = previewRoutes(table, state, change)
  if (Object.keys(request.routes).some((name) => !Object.hasOwn(services, name)))
    throw new SchedulerError(
      'payload',
      'ingress: expected only routes of the services in this request',
    )
  const [problem] = problems
  if (problem) {
    const { service, index, key, message, steps } = problem
    throw new SchedulerError(
      'conflict',
      `${project}/${service}: ingress.${index}.${key}: ${message}`,
      { steps },
    )
  }
  for (const [name, spec] of routes.length > 0 ? Object.entries(services) : []) {
    const port = findPublishedPort(spec, ports)
    if (port)
      throw new SchedulerError('conflict', `${project}/${name}: ${describeIngressPort(port)}`, {
        steps: [MOVE_INGRESS],
      })
  }
  return () => {
    for (const [name, list] of Object.entries(request.routes)) {
      const serviceKey = toServiceKey(project, name)
      const version = getRecord(table, serviceCodec, serviceKey)?.spec.version
      setRoutes(table, serviceKey, list, { state, version })
    }
    setAcmeDns(table, project, request.acme_dns)
  }
}

const parseRequest = (ingress: unknown): IngressRequest => {
  if (v.is(IngressRequestSchema, ingress)) return ingress
  throw new SchedulerError('payload', 'ingress: expected the routes that up sends')
}

const checkEach = (
  { routes }: IngressRequest,
  services: ProjectSpec['services'],
  nowMs: number,
): RouteProblem[] => {
  const [check, specs] = [createRouteCheck(nowMs), new Map(Object.entries(services))]
  return Object.entries(routes).flatMap(([service, list]) => {
    const spec = specs.get(service)
    const obstacle = spec && list.length > 0 && findRoutingObstacle(spec, services)
    if (obstacle) return { service, index: 0, key: 'url', message: obstacle }
    return list.flatMap((route, index) =>
      check(route).map((fault) => ({ service, index, ...fault })),
    )
  })
}
