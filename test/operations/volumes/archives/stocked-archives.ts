// A cluster for `volume export` and `volume import`, whose volumes each hold one text.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { pack } from 'tar-stream'
import { untilAborted } from '../../../../src/lib/time.ts'
import type { ArchiveManifest } from '../../../../src/operations/volumes/archives/manifest.ts'
import { joinArchive } from '../../../../src/operations/volumes/archives/set-archive.ts'
import { createCopyVolume } from '../../../../src/runtime/volumes/copies/copy-volumes.ts'
import { copyName, parseCopyName } from '../../../../src/spec/service/volume-copies.ts'
import { createStockedCluster } from '../../../cli/stocked-cluster.ts'
import { setOf } from './manifests.ts'

export const ID = '20270115-020011-ab12'

export const tarOf = (folder: string, content: string): Promise<Buffer> => {
  const tar = pack()
  tar.entry({ name: `${folder}/`, type: 'directory' })
  tar.entry({ name: `${folder}/rows` }, `<${content}>`)
  tar.finalize()
  return buffer(Readable.from(tar))
}

export const archiveOf = (manifest: ArchiveManifest): Promise<Buffer> =>
  buffer(
    joinArchive(manifest, async function* (name) {
      yield await tarOf(`volumes/${name}`, name)
    }),
  )

const textsIn = (tar: Buffer): string[] => `${tar}`.match(/(?<=<)[^>]+(?=>)/g) ?? []

export const openArchiveCluster = async (t: TestContext, composeFile?: string) => {
  const cluster = await createStockedCluster(t, composeFile)
  const { h1, h2, view, routes, helpers } = cluster
  const hosts = { h1, h2 }
  const [volumes, handovers] = [[] as object[], [] as object[]]
  const sets = {
    sets: [] as object[],
    omitted: [] as object[],
    unsaved: [] as object[] | undefined,
    architectures: {},
  }
  sets.architectures = { h1: 'amd64', h2: 'amd64' }
  Object.assign(view, { volumes, custody: { handovers, moves: [], standbys: [] } })
  /** Each as `VOLUME TEXT PATH`, with the place of the volume in the helper. */
  const written: string[] = []

  helpers.run = async ({ Config, HostConfig }, readInput) => {
    const { Type, Source = '', Target = '', ReadOnly } = HostConfig.Mounts![0]!
    if (Type === 'bind') return ''
    const { volume = Source, role } = parseCopyName(Source) ?? {}
    const packs = Config.Entrypoint![2]!.includes(' -c ')
    assert.equal(ReadOnly, packs)
    if (packs) return tarOf(Config.Entrypoint!.at(-1)!, `${role} of ${volume}`)
    written.push(`${volume} ${textsIn(await readInput())} ${Target}`)
    return ''
  }
  const snapshot = async (self: 'h1', names: string[], id: string) => {
    for (const name of names)
      await createCopyVolume(hosts[self].docker, copyName(name, 'export', id), {})
    return { id }
  }
  const takeOver = (self: string, id: string, volumes: string[]) =>
    handovers.push({ id, volumes, services: [], from: self, to: self, installed: true, kept: [] })
  const routesOfArchives: typeof routes = {
    '/v1/volumes/sets': () => sets,
    '/v1/volumes/lease': (_, closed) => untilAborted(closed),
    '/v1/volumes/snapshot': ({ self, volume }) => snapshot(self, [volume], ID),
    '/v1/volumes/snapshot-set': ({ self, volumes, id }) => snapshot(self, volumes, id),
    '/v1/volumes/import': ({ self, id, volume, dry_run }) =>
      void (dry_run || takeOver(self, id, [volume])),
    '/v1/volumes/import-set': ({ self, id, volumes, dry_run }) => {
      const names = volumes.map(({ name }: { name: string }) => name)
      if (!dry_run) takeOver(self, id, names)
      return { missing: [], earlier: [] }
    },
  }
  Object.assign(routes, routesOfArchives)
  const file = join(h1.context().cwd, 'a.tar')

  return {
    ...h1,
    ...cluster,
    sets,
    written,
    records: volumes,
    /** Volumes of a service, as one set. */
    async stock(host: 'h1' | 'h2', key: string, ...names: string[]): Promise<void> {
      const [project, service] = key.split('/')
      for (const name of names) {
        await hosts[host].docker.createVolume(name, { labels: { own: name, 'io.serfnode.x': '' } })
        volumes.push({ name, host, project, service, state: 'used' })
      }
      const set = setOf(...names.map((name) => ({ name, service: key, labels: {} })))
      sets.sets.push({ ...set, host })
    },
    /** The archive `a.tar`. */
    save: (archive: Buffer | string): void => writeFileSync(file, archive),
    load: (): Buffer => readFileSync(file),
    exported: (): string[] => textsIn(readFileSync(file)),
    /** Each as `HOST ROLE VOLUME`. */
    copies: (): string[] =>
      Object.entries(hosts).flatMap(([id, host]) =>
        host.volumes().flatMap((name) => {
          const copy = parseCopyName(name)
          return copy ? `${id} ${copy.role} ${copy.volume}` : []
        }),
      ),
    /** The hosts that were told to take an import over. */
    submitted: (): string[] =>
      cluster.posts.flatMap((post) => /^(\w+) .*\/import(-set)?$/.exec(post)?.[1] ?? []).sort(),
  }
}
