import assert from 'node:assert/strict'
import { test } from 'node:test'
import { load } from '../load.ts'

test('quotes that `docker run --env-file` leaves around a setting are removed', async () => {
  const env = {
    ROLE: '"web"',
    SERF_PORT: "'9000'",
    SERFNODE_CLUSTER: '""',
    APP_PORTS: '"[80, 81]"',
    DOCKER_RUN: `"-e 'A=b c' nginx"`,
    MOTTO: '"as it is"',
    PLAIN: `"a" "b"`,
  }
  const text = 'children: {app: {image: a, environment: [MOTTO, PLAIN]}}'
  const { settings, warnings } = await load(text, { env })
  const { role, serf_port, cluster, children } = settings
  assert.deepEqual([role, serf_port, cluster], ['web', 9000, 'default'])
  assert.deepEqual(
    children[0]?.ports.map(({ container }) => container),
    [80, 81],
  )
  // In a variable that is passed on to a child, the quotes may be intended.
  assert.deepEqual(children[0]?.environment, { MOTTO: '"as it is"', PLAIN: '"a" "b"' })
  assert.deepEqual(children[1]?.environment, { A: 'b c' })
  assert.equal(warnings.length, 1)
  assert.match(warnings[0] ?? '', /: MOTTO has quotes around its value in the node, .*--env-file/)
})
