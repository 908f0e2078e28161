// @test tier=slow needs=docker,python3,newest-engine
// The bytes that leave a laptop. To save time, its link is slow only for the last, small upload.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import {
  DISTANT_LAB,
  type DistantServers,
  openDistantServers,
} from '../../support/lab/distant-servers.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { megabytesSent, slowUplink } from '../../support/lab/slow-links.ts'

const CHANGED_FILE = '/app/lib/main.txt'

describe('a laptop behind a slow link', { skip: noLab() }, () => {
  let lab: Lab
  let site: DistantServers

  before(async () => {
    lab = await openLab({ ...DISTANT_LAB, newestEngine: ['h3'] })
    site = await openDistantServers(lab)
  })
  after(() => lab?.close())

  const onTerminal = async (line: string): Promise<{ megabytes: number; output: string }> => {
    let output = ''
    const megabytes = await megabytesSent(site.laptop.host, async () => {
      const terminal = await site.laptop.terminal(line)
      assert.equal(await terminal.ended, 0, terminal.output())
      output = terminal.output()
    })
    return { megabytes, output }
  }

  const helpersOn = (host: LabHost): Promise<string> =>
    host.exec(['sh', '-c', 'docker ps -a --no-trunc; docker images']).then((text) =>
      text
        .split('\n')
        .filter((line) => /serfnode-receiver|image-sender/.test(line))
        .join('\n'),
    )

  test('founds a cluster with one compressed upload, and shows its progress', async () => {
    const { megabytes, output } = await onTerminal(
      `serfnode host add --new shop ${lab.host('h1').address} ${lab.host('h2').address}`,
    )
    assert.ok(megabytes < 55, `${megabytes} MB\n${output.slice(-2000)}`)
    assert.match(output, /engine: 20 of about 1\d\d MB.*engine: 90 of about/s)
    assert.match(output, /server to server: 20 of/)
    for (const server of site.servers) await untilMatch(() => helpersOn(server), /^$/)
  })

  test('leaves no receiver on a new server after Ctrl-C', async () => {
    const h3 = lab.host('h3')
    const terminal = await site.laptop.terminal(`serfnode host add ${h3.address}`)
    await untilMatch(terminal.output, /server to server: \d+ of/)
    terminal.type('\u0003')
    assert.notEqual(await terminal.ended, 0)
    await untilMatch(async () => (await helpersOn(h3)) + (await helpersOn(lab.host('h1'))), /^$/)
  })

  test('passes the image on by itself if it cannot go from server to server', async () => {
    const h3 = lab.host('h3')
    // The trial of the addresses and the gossip send less in a connection.
    const rule = `PREROUTING -p tcp --dport 7946 -m connbytes --connbytes 2000000: --connbytes-dir original --connbytes-mode bytes -j DROP`
    await h3.exec([
      'sh',
      '-ec',
      `docker rmi -f ${IMAGE} 2>/dev/null || true; iptables -w -t mangle -A ${rule}`,
    ])
    const output = await site.laptop.shell(`serfnode host add ${h3.address}`)
    assert.match(
      output,
      /passes through this machine, since .* cannot get it directly: nothing arrived/,
    )
    assert.match(await site.laptop.shell('serfnode host ls'), /^h3 +up/m)
  })

  const on = (name: string): string => `serfnode -H ssh://${lab.host(name).address}`

  test('sends only the changed file to the newest engine too, also after a build of another folder', async () => {
    await site.changeLine('one')
    assert.match((await onTerminal(`${on('h3')} compose build`)).output, /context: 50 MB so far/)
    const other = { build: { dockerfile_inline: `FROM ${BASE}\nCOPY . /x` } }
    await site.laptop.host.write('/srv/other/compose.yaml', JSON.stringify({ services: { other } }))
    await site.laptop.shell(`cd /srv/other; ${on('h3')} compose build`)
    await site.changeLine('two')
    const { megabytes } = await onTerminal(`${on('h3')} compose build`)
    assert.ok(megabytes < 2, `${megabytes} MB`)
    assert.equal(await lab.host('h3').docker('run', '--rm', 'shop-web', 'cat', CHANGED_FILE), 'two')
  })

  test('still builds a Dockerfile whose syntax line names an image that the server cannot pull', async () => {
    await site.laptop.host.write(
      '/srv/other/Dockerfile',
      `# syntax=docker/dockerfile:1\nFROM ${BASE}\nRUN echo built\n`,
    )
    await site.laptop.host.write('/srv/other/compose.yaml', 'services: { other: { build: . } }')
    assert.match(await site.laptop.shell('cd /srv/other; serfnode compose build'), /^built$/m)
  })

  test('deploys one changed line of a large context over 10 Mbit/s with less than 2 MB', async () => {
    await site.laptop.shell(`${on('h1')} compose build`)
    await slowUplink(lab, site.laptop.host)
    await site.changeLine('three')
    const { megabytes, output } = await onTerminal(`${on('h1')} up --build`)
    assert.doesNotMatch(output, /: transferring/)
    assert.ok(megabytes < 2, `${megabytes} MB`)
    assert.match(await site.laptop.shell(`serfnode exec web cat ${CHANGED_FILE}`), /^three$/m)
  })
})
