import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  checkInterfaceName,
  type EndpointOptions,
  INTERFACE_NAME_OPTION,
  prepareEndpoint,
  toEndpointSettings,
} from '../../../src/drivers/docker/endpoint-settings.ts'

const MAC = { macAddress: '02:00:00:00:00:01' }
const NAMED = { driverOptions: { [INTERFACE_NAME_OPTION]: 'front0' } }

const engine = (version: string, isPodman = false) => ({
  apiVersion: async () => version,
  isPodman: async () => isPodman,
})

const create = (version: string, options: EndpointOptions) =>
  prepareEndpoint(engine(version), 'create', {
    Image: 'app',
    NetworkingConfig: { EndpointsConfig: { front: toEndpointSettings(options) } },
  })

test("the first network's MAC address is the container's before Docker 25", async () => {
  assert.equal((await create('1.43', MAC)).MacAddress, MAC.macAddress)
  assert.equal((await create('1.44', MAC)).MacAddress, undefined)
})

test('a MAC address on a further network is refused where the engine would ignore it', async () => {
  const EndpointsConfig = { front: {}, back: toEndpointSettings(MAC) }
  const body = { Image: 'app', NetworkingConfig: { EndpointsConfig } }
  await assert.rejects(prepareEndpoint(engine('1.43'), 'create', body), /highest priority/)
  assert.deepEqual(await prepareEndpoint(engine('1.44'), 'create', body), body)
  assert.deepEqual(await prepareEndpoint(engine('1.41', true), 'create', body), body)
})

test('an interface name is refused before Docker 28', async () => {
  await assert.rejects(create('1.47', NAMED), /needs Docker 28/)
  await assert.rejects(
    checkInterfaceName(engine('1.47'), 'connect', NAMED.driverOptions),
    /needs Docker 28/,
  )
  await create('1.48', NAMED)
})
