import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PortMap } from '../../../src/drivers/docker/container-types.ts'
import { createViewPublisher } from '../../../src/runtime/children/children-view.ts'
import {
  remappedPortsWarning,
  unpublishedPortsWarning,
} from '../../../src/runtime/children/port-warnings.ts'
import { newHistory } from '../../../src/runtime/reconciler/task-history.ts'
import type { ChildPort } from '../../../src/spec/types.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { childSettings } from '../child-settings.ts'
import { inspected, parentNode } from '../fixtures.ts'

const web: ChildPort = { container: 80, protocol: 'tcp', host: 18080 }
const dns: ChildPort = { container: 53, protocol: 'udp', host: 53, address: '127.0.0.1' }
const any: ChildPort = { container: 443, protocol: 'tcp', address: '::1' }

const warningOf = (ports: ChildPort[], bound: PortMap = {}, NetworkMode = 'bridge') =>
  unpublishedPortsWarning(
    { ports },
    inspected({ HostConfig: { NetworkMode, PortBindings: bound } }),
  )

describe('ports of a child that the node does not publish', () => {
  test('are told with the options that publish them', () => {
    assert.equal(warningOf([web]), '18080:80 is not published on the node: docker run -p 18080:80')
    assert.equal(
      warningOf([web, dns, any]),
      '18080:80, 127.0.0.1:53:53/udp, [::1]::443 are not published on the node: docker run -p 18080:80 -p 127.0.0.1:53:53/udp -p [::1]::443',
    )
  })

  test('are no longer told of once the node has them, be it at another port of the host', () => {
    const bound = { '80/tcp': [{ HostIp: '', HostPort: '9090' }], '53/tcp': [{ HostPort: '53' }] }
    assert.equal(warningOf([web], bound), undefined)
    assert.match(warningOf([web, dns], bound) ?? '', /^127\.0\.0\.1:53:53\/udp is not/)
    assert.match(warningOf([web], { '80/tcp': [] }) ?? '', /^18080:80 is not/)
  })

  test('are not told of for a task of Docker Swarm, whose service publishes', () => {
    const own = inspected()
    const Labels = { 'com.docker.swarm.task.id': 'x' }
    const task = { ...own, Config: { ...own.Config, Labels } }
    assert.equal(unpublishedPortsWarning({ ports: [web] }, task), undefined)
  })

  test('are not told of on networks where Docker publishes nothing', () => {
    for (const mode of ['host', 'none', `container:${'a'.repeat(64)}`]) {
      assert.equal(warningOf([web], {}, mode), undefined)
    }
  })

  test('are in the status of the child, and logged once', () => {
    const settings = childSettings('app', { ports: [web] })
    const log = recordingLogger()
    const own = parentNode()
    const views = createViewPublisher({
      own,
      children: [settings],
      advertiseAt: 'container',
      log,
      onChange: () => {},
      now: () => 0,
    })
    const child = { settings, containers: [], history: newHistory() }
    const world = { now: 0, nodeStartedAt: 0, children: [child], unwanted: [] } as never
    const look = () =>
      views.show(
        world,
        new Map([['app', { state: 'starting' }]]),
        { own: own.inspect, children: [], donors: new Map(), images: new Map(), running: [] },
        () => [],
      )
    look()
    look()
    assert.match(views.current().children[0]?.warnings.join() ?? '', /^18080:80 is not published/)
    assert.equal(log.lines.filter(({ message }) => message.includes('18080:80')).length, 1)
  })
})

test('a port that the host has given to somebody else is told with its new number', () => {
  const wanted = { ports: [{ container: 5000, protocol: 'tcp' as const, host: 5000 }] }
  const at = (port: string) => ({ '5000/tcp': [{ HostIp: '', HostPort: port }] })
  assert.equal(
    remappedPortsWarning(wanted, at('32768')),
    'port 5000 of the host is taken: 5000/tcp is published at 32768',
  )
  assert.equal(remappedPortsWarning(wanted, at('5000')), undefined)
  assert.equal(remappedPortsWarning(wanted, {}), undefined)
})
