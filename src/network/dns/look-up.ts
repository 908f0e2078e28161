import type { Answer } from 'dns-packet'
import { ZONE } from '../../cluster/catalog/node-names.ts'
import type { DnsQuestion } from './question.ts'
import type { Zone, ZoneRecords } from './zone.ts'

/** The weight of every SRV record. Not 0, because HAProxy sends such a server nothing. */
const SRV_WEIGHT = 1

/** Applies to negative answers, too. */
const TTL_S = 1

const [NXDOMAIN, NOTIMP, REFUSED] = [3, 4, 5] as const

export type LookupContext = {
  zone: Zone
  /** The name of the zone; `serf` by default. */
  origin?: string
  /** Increases with each change of the zone. */
  serial: number
  /** Returns a number in [0, 1), to shuffle the answers. */
  random: () => number
}

export type LookupResult = {
  rcode: number
  answers: Answer[]
  authorities: Answer[]
  glue: Answer[]
}

/**
 * Answers a question from the zone: NXDOMAIN for an unknown name, no answers for a missing type.
 */
export const lookUp = (
  question: DnsQuestion,
  { zone, origin = ZONE, serial, random }: LookupContext,
): LookupResult => {
  const name = question.name.toLowerCase()
  const isInZone = name === origin || name.endsWith(`.${origin}`)
  const isTransfer = question.type === 'AXFR' || question.type === 'IXFR'
  // REFUSED makes dnsmasq try another server while its client waits, so only foreign names get it.
  if (isTransfer || question.class !== 'IN') return negative(NOTIMP)
  if (!isInZone) return negative(REFUSED)
  const records = zone.get(name)
  if (records === undefined) return negative(NXDOMAIN, soa(origin, serial))
  const answers = toAnswers(question, records, random)
  if (name === origin && /^(SOA|ANY)$/.test(question.type)) answers.push(soa(question.name, serial))
  if (answers.length === 0) return negative(0, soa(origin, serial))
  return { rcode: 0, answers, authorities: [], glue: glueRecords(answers, zone) }
}

const negative = (rcode: number, ...authorities: Answer[]): LookupResult => ({
  rcode,
  answers: [],
  authorities,
  glue: [],
})

const toAnswers = (
  { name, type }: DnsQuestion,
  { a, aaaa, srv, txt }: ZoneRecords,
  random: () => number,
): Answer[] => {
  const common = { name, ttl: TTL_S }
  const wants = (recordType: string) => type === recordType || type === 'ANY'
  return [
    ...(wants('A') ? addressRecords('A', common, shuffled(a, random)) : []),
    ...(wants('AAAA') ? addressRecords('AAAA', common, shuffled(aaaa, random)) : []),
    ...(wants('SRV') ? shuffled(srv, random) : []).map(
      (data): Answer => ({
        ...common,
        type: 'SRV',
        data: { priority: 0, weight: SRV_WEIGHT, ...data },
      }),
    ),
    ...(wants('TXT') ? txt : []).map((data): Answer => ({ ...common, type: 'TXT', data })),
  ]
}

const addressRecords = (
  type: 'A' | 'AAAA',
  common: { name: string; ttl: number },
  list: readonly string[],
): Answer[] => list.map((data) => ({ ...common, type, data }))

/** The addresses of the SRV targets, which save the client a second query. */
const glueRecords = (answers: readonly Answer[], zone: Zone): Answer[] => {
  const targets = new Set(
    answers.flatMap((answer) => (answer.type === 'SRV' ? answer.data.target : [])),
  )
  return [...targets].flatMap((name) => {
    const { a = [], aaaa = [] } = zone.get(name) ?? {}
    const common = { name, ttl: TTL_S }
    return [...addressRecords('A', common, a), ...addressRecords('AAAA', common, aaaa)]
  })
}

const soa = (name: string, serial: number): Answer => ({
  type: 'SOA',
  name,
  ttl: TTL_S,
  data: {
    mname: ZONE,
    rname: `hostmaster.${ZONE}`,
    serial: serial >>> 0,
    refresh: 60,
    retry: 10,
    expire: 600,
    minimum: TTL_S,
  },
})

const shuffled = <T>(list: readonly T[], random: () => number): T[] => {
  const result = [...list]
  for (let i = result.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1))
    const [first, second] = [result[i] as T, result[j] as T]
    result[i] = second
    result[j] = first
  }
  return result
}
