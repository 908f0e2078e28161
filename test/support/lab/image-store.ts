import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, rename, stat, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { createDockerCli, type DockerCli, imageId } from '../../../scripts/setup/docker.ts'
import { findEngineHost } from '../../../scripts/setup/engine-socket.ts'
import { engineSocket, type LabEngine, startEngine, stopEngine } from './engine.ts'
import { LabError } from './errors.ts'
import { STORES } from './names.ts'
import { powerOn } from './power.ts'
import { killInit } from './processes.ts'
import { hostEnv, runLocally } from './programs.ts'
import { createHostFolder } from './state.ts'

/** The parts of an engine's data that hold images. Each engine creates the rest itself. */
const IMAGE_FOLDERS = ['image', 'overlay2', 'containerd']
/** Layer files are never modified in place, so hosts share them. Each has its own copy of these. */
const MUTABLE_FILES = 'image containerd/daemon/*/*.db'
const MAX_STORES = 6
const IN_USE_MS = 10 * 60_000
/** Enough for gigabytes on a slow disk. */
const TRANSFER_TIMEOUT_MS = 5 * 60_000

/** `docker save` of a name without a tag would save all its tags. */
const tagged = (image: string): string => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)

const machineEngine = async (): Promise<DockerCli> => {
  const host = await findEngineHost(process.env)
  return createDockerCli(host.replace(/^unix:\/\//, ''))
}

const storeKey = async (docker: DockerCli, images: readonly string[]): Promise<string> => {
  const ids = await Promise.all(images.map((image) => imageId(docker, image)))
  const missing = images.filter((_, index) => ids[index] === undefined)
  if (missing.length > 0) {
    const text = `the engine of this machine has no image ${missing.join(', ')}`
    throw new LabError('image_missing', `${text}; npm run demo builds serfnode`)
  }
  const text = images.map((image, index) => `${image} ${ids[index]}\n`).sort()
  return createHash('sha256').update(text.join('')).digest('hex').slice(0, 16)
}

/** `docker save | docker load`, without a temporary file. */
const transferImages = (images: readonly string[], from: string, to: string): Promise<void> =>
  new Promise((resolve, reject) => {
    const options = { env: { ...process.env, ...hostEnv() }, timeout: TRANSFER_TIMEOUT_MS }
    const save = spawn('docker', ['-H', `unix://${from}`, 'save', ...images], options)
    const load = spawn('docker', ['-H', `unix://${to}`, 'load', '--quiet'], options)
    let errors = ''
    for (const { stderr } of [save, load]) {
      stderr.setEncoding('utf8').on('data', (text: string) => {
        errors += text
      })
    }
    save.stdout.pipe(load.stdin)
    load.stdin.on('error', () => {
      // The exit of `docker load` reports the reason.
    })
    const fail = (cause?: unknown) => {
      save.kill()
      load.kill()
      reject(new LabError('command_failed', `load ${images.join(', ')}: ${errors}`, { cause }))
    }
    for (const child of [save, load]) child.once('error', fail)
    save.once('close', (code) => code !== 0 && fail())
    load.once('close', (code) => (code === 0 ? resolve() : fail()))
  })

type LabLocation = { folder: string; data: string; cgroup: string; engine: LabEngine }

/** Loads the images once on a host without a network. That engine's data becomes the store. */
const createStore = async (
  store: string,
  images: readonly string[],
  from: DockerCli,
  lab: LabLocation,
) => {
  const { engine } = lab
  const name = `store-${engine}`
  const folder = await createHostFolder(lab.folder, name)
  const data = join(lab.data, name)
  const pid = await powerOn({ name, folder, data })
  try {
    await startEngine({ name, folder, pid, engine, cgroup: `/${lab.cgroup}/${name}` })
    await transferImages(images, from.socket, engineSocket(pid))
    await stopEngine(name, pid)
  } finally {
    await killInit(folder)
  }
  await mkdir(STORES, { recursive: true })
  // Another lab may have finished first.
  await rename(data, store).catch((error) => {
    if (!existsSync(store)) throw error
  })
}

const prune = async (used: string): Promise<void> => {
  const paths = (await readdir(STORES)).map((name) => join(STORES, name))
  const lastUsedMs = async (path: string): Promise<number> =>
    (await stat(path).catch(() => undefined))?.mtimeMs ?? 0 // pruned by another lab
  const dated = await Promise.all(
    paths.map(async (path) => ({ path, usedMs: await lastUsedMs(path) })),
  )
  const old = dated.sort((a, b) => b.usedMs - a.usedMs).slice(MAX_STORES)
  for (const { path, usedMs } of old) {
    if (path !== used && Date.now() - usedMs > IN_USE_MS)
      await runLocally('rm', ['-rf', '--', path])
  }
}

/** Returns a folder with `images` in the engine's format, and creates it if none exists for their ids. */
export const prepareStore = async (
  names: readonly string[],
  lab: LabLocation,
): Promise<string | undefined> => {
  if (names.length === 0) return undefined
  const images = names.map(tagged)
  const docker = await machineEngine()
  const store = join(STORES, `${lab.engine}-${await storeKey(docker, images)}`)
  if (!existsSync(store)) await createStore(store, images, docker, lab)
  const now = new Date()
  await utimes(store, now, now)
  await prune(store)
  return store
}

/** Initializes the data of a new host's engine with only the images. */
export const fillData = async (data: string, store: string | undefined): Promise<void> => {
  await mkdir(data, { recursive: true })
  if (store === undefined) return
  for (const name of IMAGE_FOLDERS) {
    const path = join(store, name)
    if (!existsSync(path)) continue
    await runLocally('cp', ['-al', path, data])
  }
  const copy = `for path in ${MUTABLE_FILES}; do
    if [ -e "$path" ]; then rm -r "$0/$path"; cp -a "$path" "$0/$path"; fi
  done`
  await runLocally('sh', ['-ec', copy, data], { cwd: store })
}
