// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of Compose

import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse, parseAllDocuments } from 'yaml'
import {
  listExtensionLocations,
  listSettings,
} from '../../../../scripts/docs/extension/settings.ts'
import { ROUTE_KEY_LIST } from '../../../../src/spec/ingress/route-keys.ts'
import { ALERT_FORMATS } from '../../../../src/spec/service/policies.ts'
import { ROUTE_SAMPLES } from '../../../spec/ingress/route-samples.ts'
import { ROOT } from '../../../support/docs.ts'
import { isValidFile, listYamlBlocks, parserTakes, read, schemaTakes } from './judges.ts'

const RECEIVERS = ALERT_FORMATS.map((kind) => `${kind}: https://example.com/a`)
const ROUTE_KEYS = ROUTE_KEY_LIST.map(
  ({ name, writtenAs }) => `${writtenAs}: ${ROUTE_SAMPLES[name][0]}`,
)

/** Every key and every short form, by place. */
const SAMPLES: Record<string, unknown[]> = parse(`
top level:
  - cluster: shop
    env_command: sops decrypt secrets.env
    on_cut: majority
    reachable_from: [blog, shop-pr-*, nodes]
    subnet_pool: 10.99.0.0/16
    restart_unhealthy: { after: 30s, times: 10 }
    handlers:
      host-lost: ./note.sh
      user:deploy: { file: ./a.sh, run_on: one, timeout: 5s, concurrency: 4, docker_socket: true }
    alerts:
      webhook: https://example.com/a
      ntfy: [https://example.com/b]
      slack: https://example.com/c
      heartbeat: https://example.com/d
      heartbeat_interval: 1m
      resolve_after: 2m
    acme_dns: { provider: cloudflare, environment: { TOKEN: a }, image: lego, resolvers: [192.0.2.1] }
  - alerts: { ${RECEIVERS.join(', ')} }
  - env_command: [sops, decrypt, secrets.env]
  - backup: { to: "rest:https://example.com", keep: all }
  - backup:
      to: s3:https://s3.example.com/bucket
      cron: "30 3 * * *"
      timezone: Europe/Berlin
      keep: { last: 1, hourly: 1, daily: 1, weekly: 1, monthly: 1, yearly: 1 }
      environment: { RESTIC_PASSWORD: secret }
      secrets: [key]
      options: [--limit-upload=5000]
      exclude: [./logs]
      rehearse: 24h
      timeout: 1h
  - { restart_unhealthy: never, acme_dns: { provider: exec, environment: [A=b] } }
service:
  - on_cut: both
    reachable_from: []
    restart_unhealthy: 5m
    api: true
    members: { needs: 2 }
    primary: { http: ":8008/primary" }
    schedule: { cron: "30 2 * * *", timezone: Europe/Berlin, deadline: 1h, timeout: 20m }
    autoscale: { min: 2, max: 8, cpu: 60%, scale_down_after: 5m }
    templates:
      - { source: a, target: /a, check: "nginx -t", signal: HUP, every: 2s, uid: 1, gid: 1, mode: "0440" }
      - { content: a, target: /b, command: [nginx, -s, reload] }
    ingress:
      - shop.example.com
      - url: shop.example.com/api
        port: 80
        strip_path: true
        redirect_from: [www.example.com]
        basic_auth: users
        allow: 10.0.0.0/8
        certificate: pem
  - { schedule: "@daily", autoscale: { min: 1, max: 2, connections: 50 }, ingress: shop.example.com, members: true }
  - backup: false
  - backup: { dump: pg_dump, restore: [pg_restore] }
  - backup: postgres
  - databases: { "db:shop": { owner: shop, password: secret, extensions: [vector] } }
  - backup: { type: mariadb, replaces: [/data], omits: [test], external: true }
  - { ingress: { url: shop.example.com/api, port: 80, ${ROUTE_KEYS.join(', ')} } }
volume:
  - replicated: true
  - standby: 5m
  - standby:
      every: 5m
      host: h2
      max_age: 1h
      consistency: hook
      max_pause: 10s
      hook: { service: db, before: redis-cli save, after: ["true"] }
      failover: { max_loss: 15m, after: 5m }
network:
  - subnet_pool: 10.98.0.0/16
`)

type Tree = Record<string, unknown>

const isTree = (value: unknown): value is Tree => typeof value === 'object' && value !== null

const listPaths = (value: unknown): string[][] =>
  Object.entries(isTree(value) ? value : {}).flatMap(([key, child]) => [
    [key],
    ...listPaths(child).map((path) => [key, ...path]),
  ])

/** Each value of each sample, with a way to get the sample with something else there. */
const SPOTS = listExtensionLocations().flatMap((place) =>
  (SAMPLES[place.name] ?? []).flatMap((sample) =>
    listPaths(sample).map((path) => {
      const key = path.at(-1)!
      const parentIn = (root: unknown): Tree =>
        path.slice(0, -1).reduce((tree, step) => tree[step] as Tree, root as Tree)
      const value = parentIn(sample)[key]
      const replace = (other: unknown, otherKey = key): unknown => {
        const copy = structuredClone(sample)
        delete parentIn(copy)[key]
        parentIn(copy)[otherKey] = other
        return copy
      }
      return { place, path, key, value, replace, label: `${place.name}: ${path.join('.')}` }
    }),
  ),
)

test('the samples have every key of x-serfnode, and parser and schema take them', () => {
  const sampled = SPOTS.map(({ path }) => path.filter((step) => !/^\d|:/.test(step)).join('.'))
  for (const { path } of listSettings().flatMap((setting) => [setting, ...setting.keys]))
    assert.ok(sampled.includes(path), path)
  for (const place of listExtensionLocations()) {
    for (const sample of SAMPLES[place.name] ?? [])
      assert.deepEqual([parserTakes(place, sample), schemaTakes(place, sample)], [true, true])
  }
})

test('the schema refuses a typo in any key, as the parser does', () => {
  // Users choose the names of variables, headers and databases.
  const keys = SPOTS.filter(
    ({ key, path }) =>
      !/^\d|TOKEN|PASSWORD/.test(key) && !/^(response_headers|databases)$/.test(path.at(-2) ?? ''),
  )
  for (const { place, key, value, replace, label } of keys) {
    const typo = replace(value, `q${key}`)
    assert.deepEqual([parserTakes(place, typo), schemaTakes(place, typo)], [false, false], label)
  }
})

test('the schema refuses a wrong type for any value, as the parser does', () => {
  for (const { place, replace, label } of SPOTS) {
    for (const wrong of [replace([[1]]), replace({ a: { b: 1 } })]) {
      const verdicts = [parserTakes(place, wrong), schemaTakes(place, wrong)]
      assert.deepEqual(verdicts, [false, false], label)
    }
  }
})

test('the schema takes a variable for any scalar, as the parser does', () => {
  for (const { place, value, replace, label } of SPOTS.filter(({ value }) => !isTree(value))) {
    for (const variable of ['${A}', '$A', '${A:-b}', '${A:?}']) {
      const sample = replace(variable)
      const verdicts = [parserTakes(place, sample, () => `${value}`), schemaTakes(place, sample)]
      assert.deepEqual(verdicts, [true, true], `${label}: ${variable}`)
    }
  }
})

test('the schema takes every other spelling of a value that the parser takes', () => {
  const values = parse(`[null, "", 0, 1, 3, 60, "3", "60", 60 %, 0o644, "0o644", "true", Yes, "OFF",
    1d, 1.5h, 1h30m, 100ms, never, a, [], [a], [1], {}, { x-note: a }]`)
  for (const { place, replace, label } of SPOTS) {
    for (const value of values.filter((each: unknown) => parserTakes(place, replace(each))))
      assert.ok(schemaTakes(place, replace(value)), `${label}: ${JSON.stringify(value)}`)
  }
})

for (const [name, text] of [
  ['top level', 'standby: 5m'],
  ['top level', 'cluster: Shop'],
  ['top level', 'alerts: "${URL}"'],
  ['top level', 'handlers: { start: ./a.sh }'],
  ['service', 'cluster: shop'],
  ['service', 'on_cut: majorty'],
  ['service', 'reachable_from: [Blog/web]'],
  ['service', 'api: maybe'],
  ['service', 'restart_unhealthy: 30'],
  ['service', 'autoscale: { min: 0, max: 2, cpu: 60% }'],
  ['service', 'autoscale: { min: 1, max: 2, cpu: high }'],
  ['service', 'ingress: { url: a.example.com, port: 70000 }'],
  ['service', 'ingress: [{ port: 80 }]'],
  ['service', 'templates: [{ source: a }]'],
  ['volume', 'standby: 5 minutes'],
  ['volume', 'standby: true'],
  ['network', 'on_cut: both'],
] as const) {
  test(`the schema refuses what the parser refuses: ${name}: ${text}`, () => {
    const place = listExtensionLocations().find((each) => each.name === name)!
    const value = parse(text)
    assert.deepEqual([parserTakes(place, value), schemaTakes(place, value)], [false, false])
  })
}

test('the schema leaves the rest of a file alone, and takes an override of one key', () => {
  const file = parse(`
    servces: 1
    services: { web: { imge: 1, x-serfnode: { autoscale: { max: 9 } } }, db: null }
    volumes: { data: null, logs: { x-serfnode: null } }
    networks: null`)
  assert.ok(isValidFile(file))
})

test('every key of the schema has a text for hover', () => {
  JSON.parse(read('x-serfnode.schema.json'), (_, value) => {
    if (value?.additionalProperties !== false) return value
    for (const [name, key] of Object.entries<Tree>(value.properties ?? {}))
      assert.match(`${key['description']}`, / Type: /, name)
    return value
  })
})

test('the schema takes every x-serfnode of the manual and the examples that the parser takes', () => {
  const findAll = (value: unknown): unknown[] =>
    Object.entries(isTree(value) ? value : {}).flatMap(([key, child]) =>
      key === 'x-serfnode' ? [child] : findAll(child),
    )
  const files = ['docs', 'examples'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(md|ya?ml)$/.test(file) && !file.includes('node_modules'))
      .map((file) => join(folder, file)),
  )
  const lookup = (name: string): string =>
    /URL|HOOK/.test(name) ? 'https://example.com' : 'a.test'
  const taken = ['README.md', ...files].flatMap((file) =>
    (file.endsWith('.md') ? listYamlBlocks(read(file)) : [read(file)])
      .filter((text) => text.includes('x-serfnode'))
      .flatMap((text) => [...parseAllDocuments(text, { merge: true })])
      .flatMap((document) => findAll(document.toJS()))
      // A guide may show a fragment, so each place is tried.
      .flatMap((value) => listExtensionLocations().map((place) => ({ file, place, value })))
      .filter(({ place, value }) => parserTakes(place, value, lookup)),
  )
  assert.ok(taken.length > 30, `${taken.length} examples`)
  for (const { file, place, value } of taken)
    assert.ok(schemaTakes(place, value), `${file}: ${JSON.stringify(value)}`)
})

test('the package ships and exports both schemas', () => {
  const { files, exports } = JSON.parse(read('package.json'))
  for (const file of ['serfnode.schema.json', 'x-serfnode.schema.json']) {
    assert.ok(files.includes(file), file)
    assert.equal(exports[`./${file}`], `./${file}`)
  }
})
