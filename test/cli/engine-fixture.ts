import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { testCluster } from '../support/cluster.ts'
import { tryDocker } from '../support/docker.ts'
import { BASE } from '../support/images.ts'
import { serfnode } from './harness.ts'

/** A node with one child that runs and one that cannot start. */
export const webYml = `serfnode: {role: web}
children:
  app: {image: '${BASE}', command: sleep 1d, init: true, expose: [5000], env_file: conf/app.env}
  missing: {image: 'sntest-cli-no-such-image', pull: never}
`

/** For CLI tests on a real engine: a cluster, a folder and images, all removed by `end`. */
export const createEngineFixture = (cluster: string) => {
  const setup = testCluster(cluster)
  const built = `${setup.cluster}-image`
  const images = [built, `${built}-plain`, `${built}-broken`]
  const removeImages = () => Promise.all(images.map((image) => tryDocker(['rmi', '-f', image])))
  return {
    ...setup,
    built,
    removeImages,
    /** Options that put a node of `serfnode run` into this test's cluster. */
    ours: [
      '--cluster',
      setup.cluster,
      '--label',
      `io.serfnode.test=${setup.cluster}`,
      '--restart',
      'no',
    ],
    /** Runs a command that has to succeed. */
    ok: async (...argv: string[]): Promise<string> => {
      const { code, stdout, stderr } = await serfnode(argv)
      assert.equal(code, 0, `serfnode ${argv.join(' ')}: ${stderr}`)
      return stdout.trim()
    },
    /** Writes a folder of files; resolves to its path. */
    project: async (dir: string, files: Record<string, string>): Promise<string> => {
      for (const [file, text] of Object.entries(files)) {
        await mkdir(join(setup.folder, dir, file, '..'), { recursive: true })
        await writeFile(join(setup.folder, dir, file), text)
      }
      return join(setup.folder, dir)
    },
    end: async (): Promise<void> => {
      setup[Symbol.dispose]()
      await removeImages()
    },
  }
}
