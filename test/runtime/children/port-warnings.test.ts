import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PortMap } from '../../../src/drivers/docker/container-types.ts'
import { createViewPublisher } from '../../../src/runtime/children/children-view.ts'
import {
  remappedPortsWarning,
  unpublishedPortsWarning,
} from '../../../src/runtime/children/port-warnings.ts'
import type { ChildPort } from '../../../src/spec/types.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { childSettings } from '../child-settings.ts'
import { inspected, parentNode } from '../fixtures.ts'
import { child, observedChildren } from '../reconcile-input.ts'

const web: ChildPort = { container: 80, protocol: 'tcp', host: 18080 }
const dns: ChildPort = { container: 53, protocol: 'udp', host: 53, address: '127.0.0.1' }
const any: ChildPort = { container: 443, protocol: 'tcp', address: '::1' }

const warningFor = (ports: ChildPort[], bound: PortMap = {}, NetworkMode = 'bridge') =>
  unpublishedPortsWarning(
    { ports },
    inspected({ HostConfig: { NetworkMode, PortBindings: bound } }),
  )

describe('ports of a child that the node does not publish', () => {
  test('are reported with the options that would publish them', () => {
    assert.equal(warningFor([web]), '18080:80 is not published on the node: docker run -p 18080:80')
    assert.equal(
      warningFor([web, dns, any]),
      '18080:80, 127.0.0.1:53:53/udp, [::1]::443 are not published on the node: docker run -p 18080:80 -p 127.0.0.1:53:53/udp -p [::1]::443',
    )
  })

  test('are not reported once the node publishes them, on any host port', () => {
    const bound = { '80/tcp': [{ HostIp: '', HostPort: '9090' }], '53/tcp': [{ HostPort: '53' }] }
    assert.equal(warningFor([web], bound), undefined)
    assert.match(warningFor([web, dns], bound) ?? '', /^127\.0\.0\.1:53:53\/udp is not/)
    assert.match(warningFor([web], { '80/tcp': [] }) ?? '', /^18080:80 is not/)
  })

  test('are not reported for a Swarm task, whose service publishes them', () => {
    const node = inspected()
    const Labels = { 'com.docker.swarm.task.id': 'x' }
    const task = { ...node, Config: { ...node.Config, Labels } }
    assert.equal(unpublishedPortsWarning({ ports: [web] }, task), undefined)
  })

  test('are not reported in network modes where Docker publishes nothing', () => {
    for (const mode of ['host', 'none', `container:${'a'.repeat(64)}`]) {
      assert.equal(warningFor([web], {}, mode), undefined)
    }
  })

  test('appear in the status of the child and are logged once', () => {
    const settings = childSettings('app', { ports: [web] })
    const log = recordingLogger()
    const publisher = createViewPublisher({
      node: parentNode(),
      children: [settings],
      advertiseAt: 'container',
      log,
      onChange: () => {},
      now: () => 0,
    })
    const result = { ...child('app'), decision: { state: 'starting' as const }, warnings: [] }
    publisher.update([result], observedChildren())
    publisher.update([result], observedChildren())
    assert.match(
      publisher.current().children[0]?.warnings.join() ?? '',
      /^18080:80 is not published/,
    )
    assert.equal(log.lines.filter(({ message }) => message.includes('18080:80')).length, 1)
  })
})

test('a host port that is in use is reported with its replacement', () => {
  const settings = { ports: [{ container: 5000, protocol: 'tcp' as const, host: 5000 }] }
  const at = (port: string) => ({ '5000/tcp': [{ HostIp: '', HostPort: port }] })
  assert.equal(
    remappedPortsWarning(settings, at('32768')),
    'host port 5000 is in use: 5000/tcp is published at 32768',
  )
  assert.equal(remappedPortsWarning(settings, at('5000')), undefined)
  assert.equal(remappedPortsWarning(settings, {}), undefined)
})
