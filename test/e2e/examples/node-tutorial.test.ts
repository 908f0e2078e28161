// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { noLab } from '../../support/lab/requirements.ts'
import { openTwoHosts } from '../../support/lab/two-hosts.ts'
import { openTutorial } from '../../support/tutorial.ts'

describe('a reader with two hosts', { skip: noLab() }, () => {
  let hosts: Awaited<ReturnType<typeof openTwoHosts>>
  const tutorial = openTutorial('docs/tutorials/node-image.md', (line) => hosts.follow(line))

  before(async () => {
    hosts = await openTwoHosts()
    const h1 = hosts.lab.host('h1')
    await h1.write('/srv/shop/serfnode.yml', tutorial.file('yaml'))
    await h1.write('/srv/shop/handlers/member-failed.sh', tutorial.file('bash'))
  })
  after(() => hosts?.lab.close())

  test('builds an image, and starts two nodes that find each other', async () => {
    await tutorial.follow('serfnode build')
    await tutorial.follow('ROLE=foo')
    await tutorial.follow('ROLE=bar')
    await tutorial.repeat('members')
    await tutorial.repeat('http://foo')
  })

  test('sees a crashed child run again', async () => {
    await tutorial.follow('docker kill')
    assert.match(await tutorial.repeat('serfnode ps'), /\/web +running +1 /)
  })

  test('sees the name of a dead host go and return, and the handler run', async () => {
    await hosts.lab.kill('h1')
    await tutorial.repeat('getent hosts foo')
    await hosts.lab.boot('h1')
    await tutorial.repeat('http://foo')
  })

  test('leaves no container', async () => {
    await tutorial.follow('rm foo')
    await tutorial.follow('rm bar')
    tutorial.assertFinished()
    for (const host of hosts.lab.hosts) assert.equal(await host.docker('ps', '-aq'), '')
  })
})
