// @test tier=proof needs=docker,example:notebooks shares=demo

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { containerAddress, untilResolved } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { ROOT, runDocCommand } from '../../support/docs.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { existingDemoContainers } from '../../support/notebooks.ts'
import {
  atTerminal,
  type RunningProgram,
  startProgram,
  untilPrinted,
} from '../../support/running-program.ts'
import { mountedVolumes, remainingVolumes } from '../../support/volumes.ts'

/** The commands of the 2015 talk, verbatim. */
const SERVERS = `docker run -d -v /:/host -p 1234:8888 -e ROLE=ipython1 --name ipython1 serfnode-ipython
PEER=$(docker exec ipython1 /me)
docker run -d -v /:/host -p 1235:8888 -e ROLE=ipython2 --name ipython2 -e PEER=$PEER serfnode-ipython`
const RABBIT =
  'docker run --rm -it -v /:/host -e ROLE=rabbit --name rabbit -e PEER=$PEER serfnode-rabbitmq'

/** How many numbers one notebook sends to the other. */
const COUNT = 100

const PRODUCER = 'ipython_app_ipython1'
const CONSUMER = 'ipython_app_ipython2'

const notebook = (server: string, file: string, ...options: string[]): RunningProgram =>
  startProgram('docker', ['exec', ...options, server, 'run-notebook', file])

/** The link that a server logs at its start. */
const loggedLink = (server: string): Promise<URL> =>
  eventually(async () => {
    const { output } = await runDocCommand(`docker logs ${server} 2>&1`)
    const [link] = /http:\/\/localhost:\d+\/\?token=\w+/.exec(output) ?? []
    if (link === undefined) throw new Error(`${server} has logged no link:\n${output}`)
    return new URL(link)
  })

describe('the demo of the 2015 talk', () => {
  let isOurs = false
  let peer = ''
  let rabbit: RunningProgram | undefined
  let address = ''
  let volumes: string[] = []

  const startRabbit = async (): Promise<void> => {
    rabbit = atTerminal(RABBIT, { PEER: peer })
    await untilPrinted(rabbit, /other nodes now see the service/)
    address = await containerAddress('rabbit')
    for (const server of [PRODUCER, CONSUMER]) await untilResolved(server, 'rabbit', address)
  }

  before(async () => {
    const existing = (await existingDemoContainers()).join(', ')
    assert.equal(existing, '', `may be in use: ${existing}; npm run demo -- notebooks --stop`)
    isOurs = true
  })
  after(async () => {
    if (isOurs) await runDocCommand('npm run demo -- notebooks --stop')
  })

  test('starts with the four original commands, and `rabbit` resolves in both servers', async () => {
    const { code, output } = await runDocCommand(`set -e\n${SERVERS}\necho "PEER is $PEER"`)
    assert.equal(code, 0, output)
    peer = /PEER is (.*)/.exec(output)?.[1] ?? ''
    assert.equal(peer, `${await containerAddress('ipython1')}:7946`)
    await startRabbit()
    volumes = await mountedVolumes(await existingDemoContainers())
  })

  test('serves notebooks on ports 1234 and 1235, only with the token', async () => {
    for (const [server, port] of [
      [PRODUCER, '1234'],
      [CONSUMER, '1235'],
    ] as const) {
      const link = await loggedLink(server)
      assert.equal(link.port, port)
      const page = await fetch(link, { redirect: 'manual' })
      assert.equal(page.status, 302, `${link} leads to the list of notebooks`)
      assert.equal(page.headers.get('location')?.split('?')[0], '/tree')
      const withoutToken = await fetch(new URL('/api/contents', link))
      assert.equal(withoutToken.status, 403)
    }
  })

  test('transfers numbers between the notebooks while `rabbit` stops and returns', async () => {
    const consumer = notebook(CONSUMER, 'consumer.ipynb')
    // Sending takes longer than RabbitMQ needs to stop.
    const env = ['-e', `NUMBERS=${COUNT}`, '-e', 'PAUSE=0.2']
    const producer = notebook(PRODUCER, 'producer.ipynb', ...env)
    await untilPrinted(consumer, /received 5\n/)

    await docker('stop', '-t', '60', 'rabbit')
    assert.equal(await rabbit?.ended, 0, rabbit?.output())
    for (const server of [PRODUCER, CONSUMER]) await untilResolved(server, 'rabbit', undefined)
    for (const program of [producer, consumer])
      await untilPrinted(program, /no host is called rabbit/)
    // `--rm` removes the child too.
    await untilEqual(
      async () => (await existingDemoContainers()).includes('rabbitmq_app_rabbit'),
      false,
    )
    assert.ok(!producer.output().includes(`sent ${COUNT}\n`))

    await startRabbit()
    assert.deepEqual([await producer.ended, await consumer.ended], [0, 0], consumer.output())
    const received = [...consumer.output().matchAll(/^received (\d+)$/gm)].map(([, n]) => Number(n))
    const expected = Array.from({ length: COUNT }, (_, index) => index + 1)
    const missing = expected.filter((number) => !received.includes(number))
    // One number may have been in the broker when it stopped.
    assert.ok(missing.length <= 1 && received.at(-1) === COUNT, consumer.output())
    assert.equal(producer.output().match(/connected to rabbit/g)?.length, 2)
    assert.match(consumer.output(), new RegExp(`rabbit +${address} +5672/tcp`))
  })

  test('shows the numbers in the notebook that was run', async () => {
    const link = await loggedLink(CONSUMER)
    const page = await fetch(new URL(`/api/contents/consumer.ipynb${link.search}`, link))
    const contents = JSON.stringify(await page.json())
    for (const line of ['received 1\\\\n', `received ${COUNT}\\\\n`, 'their sum is']) {
      assert.match(contents, new RegExp(line))
    }
  })

  test('leaves nothing behind when it is stopped', async () => {
    const { code, output } = await runDocCommand('npm run demo -- notebooks --stop')
    assert.equal(code, 0, output)
    assert.deepEqual(await existingDemoContainers(), [])
    assert.ok(volumes.length >= 2)
    assert.deepEqual(await remainingVolumes(volumes), [])
  })

  test('is documented with these commands', () => {
    const text = readFileSync(join(ROOT, 'examples/notebooks/README.md'), 'utf8')
    assert.ok(text.includes(`${SERVERS}\n${RABBIT}`))
  })
})
