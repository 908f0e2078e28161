// The command against the preview of a simulated host, which stores what the command sends.
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { previewUp } from '../../../src/host/preview-up.ts'
import { setAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { setProjectHandlers } from '../../../src/scheduler/project-handlers.ts'
import {
  advertisedCapabilities,
  capabilityLabels,
} from '../../../src/spec/versions/capabilities.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

export const IMAGE = {
  Id: 'sha256:1',
  Architecture: 'amd64',
  RepoDigests: [],
  RootFS: { Layers: [] },
  Config: { Labels: {}, Volumes: {}, ExposedPorts: {} },
}

export const openShop = async (t: TestContext) => {
  const [host, sim] = [createStockedHost(t), createSimulation(1)]
  sim.host('h1').engineLabels = capabilityLabels()
  sim.run(8_000)
  await host.startNode()
  Object.assign(host.docker, { inspectImage: async () => IMAGE })
  host.placement['hosts'] = [
    hostView('h1', { capabilities: advertisedCapabilities(capabilityLabels()) }),
  ]
  host.answers['/v1/images/resolve'] = { images: [], architectures: ['amd64'] }
  host.answers['/v1/settings'] = { settings: {} }
  const lastBody = () => JSON.parse(host.posts.at(-1)!.replace(/^\S+/, ''))
  const route = (action: string, toJSON: () => object) => {
    host.answers[`/v1/projects/shop/${action}`] = { toJSON }
  }
  const listServices = () => toServiceViews(sim.host('h1').view!, new Map())
  host.answers['/v1/projects'] = { toJSON: () => ({ services: listServices() }) }
  route('preview', () => {
    const [{ table, view }, { services, ...request }] = [sim.host('h1'), lastBody()]
    const current = { table, view: view!, services: listServices() }
    return previewUp(current, 'shop', { services }, request)
  })
  route('up', () => {
    const { services, alerts, handlers } = lastBody()
    setAlertSettings(sim.host('h1').table, 'shop', alerts)
    setProjectHandlers(sim.host('h1').table, 'shop', handlers)
    sim.up('h1', services)
    return { services: [] }
  })
  const path = (name: string) => join(host.context().cwd, name)
  const write = (name: string, text: string) => writeFileSync(path(name), text)
  /** The keys of `web` are on line 6. */
  const define = (web = '', rest = '') =>
    write(
      'compose.yaml',
      `name: shop\nservices:\n  web:\n    image: app\n    network_mode: none\n    ${web}\n${rest}`,
    )
  const up = async (web = '', rest = '', line = 'up') => {
    define(web, rest)
    const output = await host.succeed(line)
    assert.doesNotMatch(output, /hunter/)
    return output
  }
  return { ...host, write, define, up, route, remove: (name: string) => rmSync(path(name)) }
}

export const alerts = (url: string, more = '') =>
  `x-serfnode: { alerts: { webhook: ${url}, ${more} } }`
export const hook = (number: number) => `"https://hunter${number}.example.com/hunter${number}"`
export const OTHER = '  api: { image: app, network_mode: none }\n'
