import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { docker } from '../docker.ts'
import { IMAGE } from '../images.ts'

/** Builds a node image with this serfnode.yml on this machine's engine. */
export const buildNodeImage = async (name: string, yml: object): Promise<void> => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-image-'))
  try {
    await writeFile(join(folder, 'serfnode.yml'), JSON.stringify(yml))
    await writeFile(join(folder, 'Dockerfile'), `FROM ${IMAGE}\nCOPY serfnode.yml /serfnode.yml\n`)
    await docker('build', '-q', '-t', name, folder)
  } finally {
    await rm(folder, { recursive: true })
  }
}
