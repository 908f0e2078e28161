import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findSelfContainer, parseContainerId } from '../../../src/drivers/docker/self-container.ts'

const id = (digit: string) => digit.repeat(64)
const line = (container: string, mountPoint: string) =>
  `700 600 254:0 /var/lib/docker/containers/${container}/hosts ${mountPoint} rw - ext4 /dev/vda rw`

describe('the container of this process', () => {
  test('is found by the mount at /etc/hosts, whatever else is mounted from the host', () => {
    const mounts = [
      line(id('b'), '/host/var/lib/docker/containers/bbb/hosts'),
      '600 500 0:50 / / rw - overlay overlay rw',
      line(id('a'), '/etc/hosts'),
    ].join('\n')
    assert.equal(parseContainerId(mounts), id('a'))
  })

  test('is found on Podman, whose directories have other names', () => {
    const storage = `/containers/storage/overlay-containers/${id('c')}/userdata/hosts`
    assert.equal(parseContainerId(`7 6 0:25 ${storage} /etc/hosts rw - tmpfs tmpfs rw`), id('c'))
  })

  test('is identified by its volumes when it shares the network of another container', () => {
    const container = (Id: string, NetworkMode: string, volume?: string) => ({
      Id,
      HostConfig: { NetworkMode },
      Mounts: volume ? [{ Type: 'volume', Name: volume, Destination: '/serfnode', RW: true }] : [],
    })
    const mounts = [
      line(id('a'), '/etc/hosts'),
      '701 600 254:0 /var/lib/docker/volumes/v1/_data /serfnode rw - ext4 /dev/vda rw',
    ].join('\n')
    const sibling = container(id('b'), `container:${id('a')}`, 'v2')
    const self = container(id('c'), `container:${id('a')}`, 'v1')
    assert.equal(findSelfContainer([container(id('a'), 'bridge'), sibling, self], mounts), id('c'))
    assert.equal(findSelfContainer([container(id('a'), 'bridge', 'v1'), sibling], mounts), id('a'))
    // Without volumes they cannot be told apart.
    assert.equal(findSelfContainer([container(id('a'), 'bridge'), sibling], mounts), id('a'))
  })

  test('is unknown outside a container', () => {
    assert.equal(parseContainerId('1 0 254:0 / / rw - ext4 /dev/vda rw\n'), undefined)
  })
})
