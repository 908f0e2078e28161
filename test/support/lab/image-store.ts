import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, rename, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { createDockerCli, type DockerCli, imageId } from '../../../scripts/setup/docker.ts'
import { findEngineHost } from '../../../scripts/setup/engine-socket.ts'
import { engineSocket, startEngine, stopEngine } from './engine.ts'
import { LabError } from './errors.ts'
import { STORES } from './names.ts'
import { powerOn } from './power.ts'
import { killInit } from './processes.ts'
import { hostEnv, runLocally } from './programs.ts'
import { createHostFolder } from './state.ts'

/** Of what an engine keeps, all that belongs to images; the rest every engine makes for itself. */
const KEPT = ['image', 'overlay2', 'containerd']
/** Files of layers are never changed in place, so hosts may share them. */
const LAYERS = 'overlay2'
const MOST_STORES = 3
const IN_USE_MS = 10 * 60_000
/** Gigabytes on a slow disk. */
const CARRY_MS = 5 * 60_000

/** `docker save` of a name without a tag would carry all its tags. */
const tagged = (image: string): string => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)

const machineEngine = async (): Promise<DockerCli> => {
  const host = await findEngineHost(process.env)
  return createDockerCli(host.replace(/^unix:\/\//, ''))
}

const keyOf = async (docker: DockerCli, images: readonly string[]): Promise<string> => {
  const ids = await Promise.all(images.map((image) => imageId(docker, image)))
  const missing = images.filter((_, at) => ids[at] === undefined)
  if (missing.length > 0) {
    const text = `the engine of this machine has no image ${missing.join(', ')}`
    throw new LabError('image_missing', `${text}; npm run demo builds serfnode`)
  }
  const text = images.map((image, at) => `${image} ${ids[at]}\n`).sort()
  return createHash('sha256').update(text.join('')).digest('hex').slice(0, 16)
}

/** `docker save | docker load`, without a file between. */
const carry = (images: readonly string[], from: string, to: string): Promise<void> =>
  new Promise((resolve, reject) => {
    const options = { env: { ...process.env, ...hostEnv() }, timeout: CARRY_MS }
    const save = spawn('docker', ['-H', `unix://${from}`, 'save', ...images], options)
    const load = spawn('docker', ['-H', `unix://${to}`, 'load', '--quiet'], options)
    let said = ''
    for (const { stderr } of [save, load]) {
      stderr.setEncoding('utf8').on('data', (text: string) => {
        said += text
      })
    }
    save.stdout.pipe(load.stdin)
    load.stdin.on('error', () => {
      // Its end says why.
    })
    const fail = (cause?: unknown) => {
      save.kill()
      load.kill()
      reject(new LabError('command_failed', `load ${images.join(', ')}: ${said}`, { cause }))
    }
    for (const each of [save, load]) each.once('error', fail)
    save.once('close', (code) => code !== 0 && fail())
    load.once('close', (code) => (code === 0 ? resolve() : fail()))
  })

type Place = { folder: string; data: string; cgroup: string }

/** A host without a network loads them once; what it keeps becomes the store. */
const make = async (store: string, images: readonly string[], from: DockerCli, place: Place) => {
  const name = 'store'
  const folder = await createHostFolder(place.folder, name)
  const data = join(place.data, name)
  const pid = await powerOn({ name, folder, data })
  try {
    await startEngine({ name, folder, pid, cgroup: `/${place.cgroup}/${name}` })
    await carry(images, from.socket, engineSocket(pid))
    await stopEngine(name, pid)
  } finally {
    await killInit(folder)
  }
  await mkdir(STORES, { recursive: true })
  // Somebody else may have been quicker.
  await rename(data, store).catch((error) => {
    if (!existsSync(store)) throw error
  })
}

const prune = async (used: string): Promise<void> => {
  const paths = (await readdir(STORES)).map((name) => join(STORES, name))
  const usedMsOf = async (path: string): Promise<number> =>
    (await stat(path).catch(() => undefined))?.mtimeMs ?? 0 // another lab was quicker
  const dated = await Promise.all(
    paths.map(async (path) => ({ path, usedMs: await usedMsOf(path) })),
  )
  const old = dated.sort((a, b) => b.usedMs - a.usedMs).slice(MOST_STORES)
  for (const { path, usedMs } of old) {
    if (path !== used && Date.now() - usedMs > IN_USE_MS)
      await runLocally('rm', ['-rf', '--', path])
  }
}

/** A folder that holds `images` as an engine keeps them; made when there is none for their ids. */
export const prepareStore = async (
  names: readonly string[],
  place: Place,
): Promise<string | undefined> => {
  if (names.length === 0) return undefined
  const images = names.map(tagged)
  const docker = await machineEngine()
  const store = join(STORES, await keyOf(docker, images))
  if (!existsSync(store)) await make(store, images, docker, place)
  const now = new Date()
  await utimes(store, now, now)
  await prune(store)
  return store
}

/** What a new host's engine keeps: nothing but the images. */
export const fillData = async (data: string, store: string | undefined): Promise<void> => {
  await mkdir(data, { recursive: true })
  if (store === undefined) return
  for (const name of KEPT) {
    const path = join(store, name)
    if (!existsSync(path)) continue
    await runLocally('cp', [name === LAYERS ? '-al' : '-a', path, data])
  }
}
