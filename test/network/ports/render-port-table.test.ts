import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PortRoute } from '../../../src/network/ports/port-route.ts'
import { renderPortTable } from '../../../src/network/ports/render-port-table.ts'

const renderRoutes = (routes: PortRoute[], bridges: string[]) =>
  renderPortTable({ routes, holders: [], networks: [] }, bridges)

const route = (changes: Partial<PortRoute> = {}): PortRoute => ({
  protocol: 'tcp',
  ports: [{ published: 8080, target: 80 }],
  backends: ['10.210.0.8'],
  hasAlternative: false,
  ...changes,
})

describe("the host's port table", () => {
  test('takes no text for the name of a bridge', () => {
    const table = renderRoutes([route()], ['lan0', 'x" } accept; INJECTED'])
    assert.match(table, /iifname \{ "lan0" \} return/)
    assert.doesNotMatch(table, /INJECTED/)
  })

  test('sends a repeated SYN to the next replica', () => {
    const table = renderRoutes([route({ backends: ['10.210.0.8', '10.210.0.9'] })], [])
    const targets = (attempt: string): string[] =>
      [...table.matchAll(new RegExp(`@(tried\\d).*"${attempt}" dnat ip to (\\S+)`, 'g'))].map(
        ([, set, backend]) => `${set} ${backend}`,
      )
    assert.deepEqual(targets('first_try'), ['tried0 10.210.0.8', 'tried1 10.210.0.9'])
    assert.deepEqual(targets('second_try'), ['tried0 10.210.0.9', 'tried1 10.210.0.8'])
  })

  test("hides a replica's refusal only if another one could answer", () => {
    const routes = [route(), route({ backends: ['10.210.0.9'], hasAlternative: true })]
    const [, hidden] = /set replaceable4 \{[^}]*\{ (.*) \}/.exec(renderRoutes(routes, [])) ?? []
    assert.equal(hidden, '10.210.0.9')
  })
})
