// Follows each key of a route from the Compose file to the proxy, so that half of one fails.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as v from 'valibot'
import { renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { readDeclaredRoutes } from '../../../src/operations/routes/read-routes.ts'
import { chooseCertificates } from '../../../src/scheduler/ingress/certificates.ts'
import { IngressRequestSchema } from '../../../src/spec/ingress/ingress-request.ts'
import { ROUTE_KEY_LIST } from '../../../src/spec/ingress/route-keys.ts'
import type { Route } from '../../../src/spec/ingress/routes.ts'
import { listVersionedKeys } from '../../../src/spec/versions/versioned-keys.ts'
import { listRouteSettings } from '../../../src/views/route-settings.ts'
import { createMemoryTable } from '../../host/fixtures.ts'
import { toInput } from '../../network/ingress/inputs.ts'
import { loadProject } from '../compose/load-project.ts'
import { OWN, ROUTE_SAMPLES } from './route-samples.ts'
import { HASHES } from './secrets.ts'

/** This list grows only when the floor rises. */
const KEYS_AT_FLOOR =
  `strip_path redirect_from users allow certificate outage_page sticky access_log hsts
  response_headers compress protocol`.split(/\s+/)

const PLAIN: Route = { name: 'a.test', path: '/api', scheme: 'https', port: 80 }

const readRoute = async (entry: string) => {
  const file = `
services:
  web:
    image: app
    x-serfnode:
      ingress: { url: a.test/api, port: 80, ${entry} }
secrets:
  users: { environment: USERS }
  own: { environment: OWN }`
  const project = await loadProject(file, { env: { USERS: `ann:${HASHES.bcrypt}`, OWN: OWN.file } })
  return (await readDeclaredRoutes(project, ['web'])).get('web')?.[0]
}

const render = (route: Route): string =>
  renderProxyBundle(
    toInput({
      routes: [{ ...route, address: '10.0.0.2', replicas: [{ slot: '1', address: '10.0.0.3' }] }],
      certificates: chooseCertificates(createMemoryTable(), [route], 0),
    }),
  )

const plan = (route: Route) => listRouteSettings([{ ...route, service: 'web' }], undefined)

for (const { name, writtenAs } of ROUTE_KEY_LIST) {
  describe(`the key ${writtenAs} of a route`, () => {
    const [written, stored] = ROUTE_SAMPLES[name]
    const route = { ...PLAIN, [name]: stored }

    test('is read into the form that a node accepts', async () => {
      assert.deepEqual(await readRoute(`${writtenAs}: ${written}`), route)
      assert.ok(v.is(IngressRequestSchema, { routes: { web: [route] } }))
    })

    test("changes the proxy's files and the plan of up", () => {
      assert.notEqual(render(route), render(PLAIN))
      assert.match(render(route), /server (router|1) 10/)
      assert.notDeepEqual(plan(route), plan(PLAIN))
    })

    test('has a line in versioned-keys.ts if it is newer than the floor', () => {
      const settingsOf = (web: Route) => ({ ingress: { routes: { web: [web] } } })
      const hasLine = listVersionedKeys().some(
        ([, { inProject }]) => inProject?.(settingsOf(route)) && !inProject(settingsOf(PLAIN)),
      )
      assert.ok(hasLine || KEYS_AT_FLOOR.includes(name))
    })
  })
}
