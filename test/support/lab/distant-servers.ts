// Three servers with Docker and a firewall, and a laptop whose link `slowUplink` can slow down.
// No server has the image `serfnode`.
import { join } from 'node:path'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { run } from '../../../scripts/setup/run.ts'
import { LOCAL_ARCH, readNodePin } from '../../../src/operations/base-image/node-runtime.ts'
import { BASE, IMAGE } from '../images.ts'
import type { Lab } from './lab.ts'
import { openLaptop, PACKAGE_FILE } from './laptop.ts'
import { denyIncoming } from './server-networks.ts'
import { SHOP_FILE, serving } from './shop.ts'
import { limitRate } from './slow-links.ts'
import { openSsh } from './ssh.ts'

export const DISTANT_LAB = { hosts: 4, images: [IMAGE, BASE] }

export const FAST_MEGABITS = 2000

const NPM_CACHE = join(ROOT, '.cache/npm-node')

/** The lab cannot reach Debian. So this base has the image's packages, and skips every RUN. */
const STAND_IN = { name: 'debian:trixie-slim', dockerfile: `FROM ${IMAGE}\nSHELL ["/bin/true"]` }

/** 5,000 small files, and 80 MB that do not compress. */
const MAKE_CONTEXT = `mkdir -p /srv/shop/app; cd /srv/shop/app
printf 'FROM ${BASE}\\nCOPY . /app\\n' >Dockerfile
head -c 80MB /dev/urandom >assets.bin
for folder in $(seq 100); do mkdir -p lib/package-$folder; head -c 200KB /dev/urandom | split -b 4KB - lib/package-$folder/module-; done`

/** Returns an .npmrc with which the laptop's npm finds Node.js without a network. */
const cacheNodePackage = async (): Promise<string> => {
  const name = `node-linux-${LOCAL_ARCH}@${(await readNodePin(ROOT)).version}`
  await run('npm', ['cache', 'add', name, '--prefer-offline', '--cache', NPM_CACHE], {
    timeoutMs: 600_000,
  })
  const registry = await run('npm', ['config', 'get', 'registry'], { timeoutMs: 60_000 })
  return `offline=true\ncache=/srv/npm-cache\nregistry=${registry.trim()}\n`
}

/** `lab` is a `DISTANT_LAB`. The laptop's project builds one service from a context of 100 MB. */
export const openDistantServers = async (lab: Lab) => {
  const servers = lab.hosts.slice(0, 3)
  const first = lab.host('h1')
  const [npmrc, ssh] = await Promise.all([cacheNodePackage(), openSsh(lab)])
  const laptop = await openLaptop(lab.host('h4'), ssh)
  await first.write('/srv/base/Dockerfile', STAND_IN.dockerfile)
  await first.docker('build', '-qt', STAND_IN.name, '/srv/base')
  for (const server of servers) {
    await server.docker('rmi', IMAGE)
    await denyIncoming(server)
  }
  const tools = `for program in tar gzip; do ln -sf "$(command -v $program)" /srv/bin; done`
  await laptop.host.exec([
    'sh',
    '-ec',
    `cp -r "$0" /srv/npm-cache; ${tools}\n${MAKE_CONTEXT}`,
    NPM_CACHE,
  ])
  await laptop.host.write('/srv/home/root/.npmrc', npmrc)
  const web = { ...serving('web'), image: undefined, build: 'app' }
  await laptop.host.write(SHOP_FILE, JSON.stringify({ services: { web } }))
  await laptop.shell(`npm install -g ${PACKAGE_FILE}`)
  // Only a limited link counts the headers of its packets.
  await limitRate(lab, laptop.host, FAST_MEGABITS)
  return {
    laptop,
    servers,
    changeLine: (text: string) => laptop.host.write('/srv/shop/app/lib/main.txt', `${text}\n`),
  }
}

export type DistantServers = Awaited<ReturnType<typeof openDistantServers>>
