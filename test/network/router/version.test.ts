import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { stableHash } from '../../../src/lib/hash.ts'
import {
  ROUTER_SCRIPTS,
  ROUTER_VERSION,
  routerContainerConfig,
} from '../../../src/network/router/router-container.ts'

/** The hash of each version. Change an entry only while no release has that version. */
const HASHES: Record<string, string> = {
  1: 'da882c27f102575d',
  2: '68d6978d4826163d',
  3: 'c1d8a717b2f601c5',
}

test("the router's version changes with its scripts and its container's settings", () => {
  const folder = join(import.meta.dirname, '../../../image/rootfs', ROUTER_SCRIPTS)
  const scripts = [...readdirSync(folder).sort(), '../tunnel'].map((name) =>
    readFileSync(join(folder, name), 'utf8'),
  )
  const uplink = { network: 'n', address: 'a', gateway: 'g', subnet: 's', node: 'o' }
  const settings = routerContainerConfig(
    { image: 'i', uplink, labels: {} },
    { tun: true, ipv6: true },
  )
  const hash = stableHash({ scripts, settings })
  assert.equal(
    hash,
    HASHES[ROUTER_VERSION],
    `running routers would not get this change: raise ROUTER_VERSION, and add its hash ${hash} here`,
  )
})
