// @test tier=slow needs=docker,example:mysql-nginx

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { exampleImages, MYSQL_NGINX } from '../../../scripts/setup/example.ts'
import { ROOT } from '../../support/docs.ts'
import { IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'

/** The sh blocks of the guide, from its section on several hosts on. */
const blocks = (): string[] => {
  const guide = readFileSync(join(ROOT, 'docs/nodes/running.md'), 'utf8')
  const section = guide.split('\n## Start nodes on several hosts\n')[1] ?? ''
  return [...section.matchAll(/```sh\n([\s\S]*?)```/g)].map(([, text = '']) => text)
}

describe('the guide to starting nodes on several hosts', { skip: noLab() }, () => {
  let lab: Lab
  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, ...exampleImages(MYSQL_NGINX)] })
  })
  after(() => lab?.close())

  test('connects the demo app to its database on another host', async () => {
    const [first = '', second = ''] = blocks()
    const printed = await lab.host('h1').exec(['sh', '-ec', first])
    const token = printed.split('\n').at(-1) ?? ''
    assert.match(token, /^SN1-/)
    const page = await lab.host('h2').exec(['sh', '-ec', second.replace('SN1-...', token)])
    const { hits } = JSON.parse(page.slice(page.indexOf('{')))
    assert.equal(hits, 1)
  })
})
