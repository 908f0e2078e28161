// The real certifier on simulated hosts, with an authority that can be slow or refuse.

import { DAY_MS } from '../../../src/lib/time.ts'
import {
  type CertificateOrder,
  createCertifier,
} from '../../../src/policies/certificates/certifier.ts'
import type { FailedOrder } from '../../../src/policies/certificates/order-records.ts'
import type { ProxyStatus } from '../../../src/policies/certificates/plan-orders.ts'
import type { RenewalWindow } from '../../../src/policies/certificates/renewal.ts'
import {
  chooseCertificates,
  describeCertificates,
  readThumbprint,
} from '../../../src/scheduler/ingress/certificates.ts'
import { readRoutes, setRoutes } from '../../../src/scheduler/ingress/routes.ts'
import type { Route } from '../../../src/spec/ingress/routes.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { simulateWith } from '../simulated-policies.ts'

export const SHOP = 'shop.example.com'

type Attempt = CertificateOrder & { host: string; at: number; chain: string }

export const simulateCertificates = ({ hosts = 3, seed = 1 } = {}) => {
  const attempts: Attempt[] = []
  const authority: {
    answersInMs: number
    window?: RenewalWindow
    refuse(attempt: Attempt): FailedOrder | undefined
  } = {
    answersInMs: 2_000,
    refuse: () => undefined,
  }
  /** By host: how its proxy differs from a current one. */
  const proxyFaults: Record<string, Partial<ProxyStatus>> = {}
  const secret = { id: 'first', wasReplaced: false }
  const sim = simulateWith(
    ({ id, table }, { time, hosts }) => {
      const advance = createCertifier(table, id, () => secret)
      const inFlight = new Set<Attempt>()
      const endOf = ({ at }: Attempt): number => at + authority.answersInMs
      const issue = ({ chain }: Attempt) => ({
        chain,
        key: '',
        notBefore: table.now(),
        notAfter: table.now() + 90 * DAY_MS,
      })
      return (view) => {
        for (const each of inFlight)
          if (endOf(each) <= time.now && inFlight.delete(each))
            each.finish(authority.refuse(each) ?? issue(each))
        const proxy: ProxyStatus = { state: 'current', thumbprint: readThumbprint(table) ?? '' }
        const { orders, query, waitMs } = advance(
          view,
          hosts.map((host) => ({ ...proxy, ...proxyFaults[host.id] })),
          time.now,
        )
        for (const order of orders) {
          attempts.push({ ...order, host: id, at: time.now, chain: `chain ${attempts.length + 1}` })
          inFlight.add(attempts.at(-1)!)
        }
        query?.finish(authority.window)
        return Math.min(query ? 0 : waitMs, ...[...inFlight].map((each) => endOf(each) - time.now))
      }
    },
    { hosts, seed },
  )
  const inputOn = (id: string) => {
    const { table, view } = sim.host(id)
    return [table, readRoutes(table, view!.state), table.now()] as const
  }
  return {
    ...sim,
    attempts,
    authority,
    proxyFaults,
    secret,
    orderers: (): string[] => attempts.map(({ host }) => host),
    deploy: (names = [SHOP], id = 'h1', more: Partial<Route> = {}): void => {
      sim.up(id, { web: spec({ replicas: 1 }) })
      const routes = names.map(
        (name): Route => ({ name, path: '', scheme: 'https', port: 80, ...more }),
      )
      sim.on(id, (table) => setRoutes(table, 'shop/web', routes))
    },
    set: (name: string, text?: string): void =>
      sim.on('h1', (table) => table.put(`setting/${name}`, text)),
    /** Jumps ahead, and then runs for 5 s. */
    skip: (ms: number): void => {
      sim.time.now += ms
      sim.run(5_000)
    },
    /** The different chains that the running hosts serve. */
    served: (name = SHOP) => [
      ...new Set(
        sim.hosts
          .filter(({ isOn }) => isOn)
          .map(({ id }) => chooseCertificates(...inputOn(id)).get(name)?.chain),
      ),
    ],
    status: (id = 'h1') => describeCertificates(...inputOn(id)).get(SHOP)!,
    storedKinds: (): string[] =>
      sim
        .host('h1')
        .table.records()
        .flatMap(({ key }) => /^(?:certificate|acme)[^/]*/.exec(key)?.[0] ?? [])
        .sort(),
  }
}
