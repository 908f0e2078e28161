// What a host does with the records of a later version, for every kind of record.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { TableEntry } from '../../../src/cluster/store/entry.ts'
import { createTable, type Table } from '../../../src/cluster/store/table.ts'
import { listRefused, renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { toAlertsView } from '../../../src/policies/alerts/alert-view.ts'
import { listManagedNames } from '../../../src/policies/certificates/managed-names.ts'
import { performDuty } from '../../../src/policies/custody/handover-duties.ts'
import { previewRoutes } from '../../../src/scheduler/ingress/route-edits.ts'
import { readRoutes } from '../../../src/scheduler/ingress/routes.ts'
import { getRecord, type RecordCodec } from '../../../src/scheduler/records/define-record.ts'
import { findKind } from '../../../src/scheduler/records/find-kind.ts'
import * as kinds from '../../../src/scheduler/records/kinds.ts'
import { createStateDecoder } from '../../../src/scheduler/records/state-reader.ts'
import { keepUsableEntries } from '../../../src/scheduler/records/usable-entries.ts'
import { isLost } from '../../../src/scheduler/volumes/lost-volumes.ts'
import { toInput } from '../../network/ingress/inputs.ts'
import { writeEveryKind } from './every-kind.ts'

type Kind = RecordCodec<unknown, never>

const STANDBY = { every: 5_000, max_age: 9_000, consistency: 'pause', max_pause: 1_000 }
const PORT = { target: 80, protocol: 'tcp' }
const NETWORKING = { attachments: [], addressing: 'virtual', ports: [PORT], links: [] }
const SPEC_PARTS = {
  'spec.standby': STANDBY,
  'spec.networking': NETWORKING,
  'spec.autoscale': { min: 1, max: 2, metric: 'cpu', target: 1, scale_down_after: 1 },
}
const SPEC_VALUES = [
  'spec.standby.consistency',
  'spec.networking.addressing',
  'spec.autoscale.metric',
]
const WEBHOOK = { format: 'webhook', url: 'https://hooks.example.com/a' }
const VARIABLES = [{ name: 'URL', env_file: '.env' }]

type Sample = {
  /** The declared rule, by its name or its only key. */
  rule: string
  /** By dotted path: what to add to the record of `every-kind.ts`. */
  parts?: Record<string, unknown>
  /** The paths of its enumerations. */
  values?: string[]
}

const REPORT: Sample = { rule: 'ignore' }

/** An instruction has every field that any version has written. */
const SAMPLES: Record<keyof typeof kinds, Sample> = {
  serviceCodec: { rule: 'constrain', parts: SPEC_PARTS, values: SPEC_VALUES },
  keptSpecCodec: { rule: 'constrain', parts: SPEC_PARTS, values: SPEC_VALUES },
  protectionCodec: { rule: 'constrain', values: ['standby.consistency'] },
  scheduleCodec: {
    rule: 'constrain',
    parts: { failure: { type: 'missed', plannedAt: 1, reason: 'late' } },
    values: ['failure.type'],
  },
  moveCodec: { rule: 'withhold' },
  runRequestCodec: { rule: 'withhold' },
  handoverCodec: {
    rule: 'refuse',
    parts: {
      'volumes.0.anonymous': { number: 1, target: '/data', byImage: true },
      earlier: [{ name: 'shop_logs', id: 'cd34', generation: 1 }],
      copy: { series: 'ef56', takenAt: 1, isSuperseded: true, isFinal: true },
    },
    values: ['via'],
  },
  acmeDnsCodec: {
    rule: 'refuse',
    parts: { image: 'lego', resolvers: ['9.9.9.9'], variables: VARIABLES },
  },
  routeCodec: {
    rule: 'disableItemsOf',
    parts: { 'routes.1': { name: 'c.test', path: '', scheme: 'https', port: 80, since: 2e12 } },
    values: ['routes.0.scheme'],
  },
  alertSettingsCodec: {
    rule: 'skipItemsOf',
    parts: { destinations: [WEBHOOK, { ...WEBHOOK, format: 'slack' }], variables: VARIABLES },
    values: ['destinations.0.format'],
  },
  handlersCodec: {
    rule: 'skipItemsOf',
    parts: {
      '0.module': 'ts',
      '0.timeout': 100,
      '0.concurrency': 2,
      '0.docker_socket': true,
      1: { name: 'other.sh', events: ['start'], content: 'Cg==', run_on: 'all' },
    },
    values: ['0.run_on', '0.module', '0.events.0'],
  },
  volumeCodec: { rule: 'readValueAs', values: ['state'] },
  hostCodec: { rule: 'ignore', values: ['claims.shop/web/1.phase'] },
  runLogCodec: { rule: 'ignore', values: ['runs.0.state'] },
  custodyCodec: { rule: 'ignore', values: ['moves.0.phase'] },
  conversionCodec: { rule: 'ignore', values: ['phase'] },
  alertCodec: { rule: 'ignore', values: ['status'] },
  hostSpecCodec: REPORT,
  settingCodec: REPORT,
  noticeCodec: REPORT,
  reportedCodec: REPORT,
  handoverDoneCodec: REPORT,
  releaseCodec: REPORT,
  deployCodec: REPORT,
  imagesCodec: REPORT,
  autoscaleCodec: REPORT,
  voteCodec: REPORT,
  alertErrorCodec: REPORT,
  proxyReportCodec: REPORT,
  floatingReportCodec: REPORT,
  certificateCodec: REPORT,
  orderFailureCodec: REPORT,
  acmeAccountCodec: REPORT,
  orderBudgetCodec: REPORT,
  localAuthorityCodec: REPORT,
  retiredKeyCodec: REPORT,
}

/** The keys of these objects are names, so none is unknown. */
const DICTIONARIES =
  /\b(wishes|versionVector|claims|ports|used|engineLabels|labels|seen|accepted|errors|environment|earlierPorts)\.future$/

const KINDS = new Map(Object.entries(kinds) as [keyof typeof kinds, Kind][])

const ENTRIES = writeEveryKind().records()

const withValue = (root: unknown, path: string, value: unknown): unknown => {
  const [key = '', ...rest] = path.split('.')
  const copy = structuredClone(root) as Record<string, unknown>
  copy[key] = rest.length > 0 ? withValue(copy[key], rest.join('.'), value) : structuredClone(value)
  return copy
}

/** The path of a further key in each object, at any depth. */
const listNewKeys = (value: unknown, path = ''): string[] =>
  typeof value === 'object' && value !== null
    ? [
        ...(Array.isArray(value) ? [] : [`${path}future`]),
        ...Object.entries(value).flatMap(([key, inner]) => listNewKeys(inner, `${path}${key}.`)),
      ].filter((each) => !DICTIONARIES.test(each))
    : []

const sampleOf = (name: keyof typeof kinds): TableEntry => {
  const entry = ENTRIES.find(({ key }) => findKind(key) === KINDS.get(name))
  assert.ok(entry && SAMPLES[name], `${name} has no sample`)
  const value = Object.entries(SAMPLES[name].parts ?? {}).reduce(
    (root, [path, part]) => withValue(root, path, part),
    entry.value,
  )
  return { ...entry, value }
}

const fromLaterVersion = (entry: TableEntry, path: string, value: unknown = 'future') => ({
  ...entry,
  value: withValue(entry.value, path, value),
})

/** All records, as they arrive from a peer. */
const tableWith = (entry: TableEntry): Table => {
  const table = createTable({ by: 'h2', incarnation: '1', now: () => entry.epoch })
  table.merge([...ENTRIES, sampleOf('routeCodec')].map((each) => ({ ...each, epoch: 1 })).reverse())
  table.merge([entry])
  return table
}

type Observed = { kind: Kind; table: Table; stored: unknown; read: unknown; path: string }

const isReadWhole = ({ kind, stored, read }: Observed): void =>
  assert.deepEqual(kind.encode(read as never), stored)

/** Which of a sample's two items have the unknown content. A key beside the list concerns both. */
const markItems = (path: string): boolean[] => {
  const index = /^(?:routes\.|destinations\.)?(\d)\./.exec(path)?.[1]
  return ['0', '1'].map((each) => index === undefined || index === each)
}

const renderRoutesOf = (table: Table) => {
  const routes = readRoutes(table, createStateDecoder()(table.records()))
  const input = toInput({ routes: routes.map((route) => ({ ...route, address: '10.0.0.2' })) })
  return { bundle: renderProxyBundle(input), refused: listRefused(input) }
}

const listOrderable = (table: Table): string[] =>
  listManagedNames(table, createStateDecoder()(table.records())).map(({ name }) => name)

const OBSERVERS: Record<string, (observed: Observed) => unknown> = {
  ignore: isReadWhole,
  constrain: isReadWhole,
  withhold: ({ read }) => assert.equal(read, undefined),
  readValueAs: (observed) => {
    if (observed.path === 'state') assert.ok(isLost(observed.read as never))
    else isReadWhole(observed)
  },
  refuse: async (observed) => {
    const { kind, table, read } = observed
    isReadWhole(observed)
    if (kind === kinds.acmeDnsCodec) return assert.deepEqual(listOrderable(table), [])
    const duty = { handover: read, volumes: [] }
    await assert.rejects(performDuty({} as never, duty as never, AbortSignal.abort()), /too old/)
  },
  skipItemsOf: ({ kind, table, stored, read, path }) => {
    const itemsOf = (record: unknown): unknown[] =>
      Array.isArray(record) ? record : Reflect.get(record as object, 'destinations')
    const isUnknown = markItems(path)
    assert.deepEqual(
      itemsOf(read),
      itemsOf(stored).filter((_, index) => !isUnknown[index]),
    )
    if (kind !== kinds.alertSettingsCodec) return
    assert.deepEqual(Reflect.get(read as object, 'heartbeats'), ['http://127.0.0.1/beat'])
    const [skipped] = toAlertsView(table, [], []).receivers
    assert.match(
      `${skipped?.projects} ${skipped?.error}`,
      /^shop .*too old for its "(future|format)"/,
    )
  },
  disableItemsOf: ({ table, path }) => {
    const { bundle, refused } = renderRoutesOf(table)
    const isUnknown = markItems(path)
    assert.deepEqual([!bundle.includes('10.0.0.2:81'), !bundle.includes('10.0.0.2:80')], isUnknown)
    assert.match(bundle, /return status 503/)
    assert.deepEqual(listOrderable(table), isUnknown[1] ? [] : ['c.test'])
    assert.equal(refused.length, isUnknown.filter(Boolean).length)
    assert.match(
      refused[0]!,
      /^a route of [ac].test answers 503, .*too old for its "(future|scheme)"/,
    )
  },
}

describe('a host that gets a record with an unknown key or value', () => {
  for (const [name, kind] of KINDS) {
    test(`keeps it, and does what ${kind.prefix} declares`, async () => {
      const sample = sampleOf(name)
      const { rule, values = [] } = SAMPLES[name]
      const { onUnknown, prefix } = kind
      assert.equal(typeof onUnknown === 'string' ? onUnknown : Object.keys(onUnknown)[0], rule)
      assert.deepEqual(kind.encode(kind.decodeEntry(sample) as never), sample.value)
      if (rule === 'refuse') assert.equal(kind.findUnknown(sample.value), undefined)

      for (const path of [...listNewKeys(sample.value), ...values]) {
        const entry = fromLaterVersion(sample, path)
        const stored = structuredClone(entry.value)
        const table = tableWith(entry)
        const read = getRecord(table, kind, entry.key.slice(prefix.length))
        await OBSERVERS[rule]!({ kind, table, stored, read, path })
        const all = table.all()
        assert.equal(keepUsableEntries(all, true), all, `${path} counts as damage`)
        assert.deepEqual(table.since().records.at(-1)?.value, stored, path)
      }
    })
  }

  test('serves no other spelling of the path of such a route, and none of its redirects', () => {
    const sample = sampleOf('routeCodec')
    const admin = { name: 'a.test', path: '/admin', scheme: 'https', port: 81, since: 1 }
    const route = { ...admin, redirect_from: ['b.test'], deny: [] }
    const { bundle } = renderRoutesOf(tableWith(fromLaterVersion(sample, 'routes.0', route)))
    assert.match(bundle, /=== guarded.list\na.test\n/)
    assert.doesNotMatch(bundle, /location https:\/\/a\.test/)
  })

  test('does not take a text that is no word, or a protocol, for a later value', () => {
    const service = sampleOf('serviceCodec')
    for (const entry of [
      fromLaterVersion(service, 'spec.networking.ports.0.protocol'),
      fromLaterVersion(service, 'spec.networking.addressing', 'a\nb'),
      fromLaterVersion(service, 'spec.networking.addressing', 7),
    ])
      assert.deepEqual(keepUsableEntries([entry], true), [])
  })

  test('refuses such an acme_dns in a request, and keeps the stored one at an up without ingress', () => {
    const entry = fromLaterVersion(sampleOf('acmeDnsCodec'), 'future')
    const table = tableWith(entry)
    const state = createStateDecoder()(table.records())
    const preview = (ingress?: object) =>
      previewRoutes(table, state, { project: 'shop', services: {}, ingress })
    assert.throws(() => preview({ routes: {}, acme_dns: entry.value }), { code: 'payload' })
    assert.deepEqual(preview().request.acme_dns, entry.value)
  })
})
