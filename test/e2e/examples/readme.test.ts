// @test tier=slow needs=docker,pebble

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { PACKAGE_FILE } from '../../support/lab/laptop.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { publicAddress } from '../../support/lab/server-networks.ts'
import { openTwoHosts } from '../../support/lab/two-hosts.ts'
import { DOMAIN, openRentedServers } from '../../support/shop/rented-servers.ts'
import { openTutorial } from '../../support/tutorial.ts'

describe('the README', { skip: noLab() }, () => {
  test('puts a Compose file on three servers, which all serve it over HTTPS', async (t) => {
    const rented = await openRentedServers()
    t.after(rented.close)
    const readme = openTutorial('README.md', rented.follow, 'A Compose file on three servers')
    await rented.laptop.shell(`npm install -g --offline ${PACKAGE_FILE}`)
    await rented.laptop.host.write('/srv/shop/compose.yaml', readme.file('yaml'))
    assert.match(await readme.follow('host add'), /Welcome to nginx/)
    readme.assertFinished()
    for (const server of rented.servers) {
      const curl = `curl -s --resolve ${DOMAIN}:443:${publicAddress(server)} https://${DOMAIN}`
      assert.match(await rented.laptop.shell(curl), /Welcome to nginx/)
    }
  })

  test('starts a node image on two hosts, where one child reaches the other by its role', async (t) => {
    const { lab, follow } = await openTwoHosts()
    t.after(lab.close)
    const readme = openTutorial('README.md', follow, 'A node image on two hosts')
    await lab.host('h1').write('/srv/shop/serfnode.yml', readme.file('yaml'))
    await readme.follow('ROLE=foo')
    await readme.follow('ROLE=bar')
    readme.assertFinished()
    await untilMatch(
      () => lab.host('h2').docker('exec', 'web_app_bar', 'curl', '-s', 'http://foo'),
      /Welcome to nginx/,
    )
  })
})
