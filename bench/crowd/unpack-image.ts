import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '../../scripts/setup/run.ts'

/** Exports a container's files for all members to share, and makes Serf wait at the gate. */
export const unpackImage = async (container: string, folder: string): Promise<void> => {
  await mkdir(folder)
  const copy = 'docker export "$1" | tar -x -C "$2"'
  await run('sh', ['-c', copy, 'sh', container, folder])
  const service = join(folder, 'usr/lib/serfnode/service/serf/run')
  const script = await readFile(service, 'utf8')
  const patched = script.replace(
    /^exec .*\/usr\/bin\/serf agent /m,
    'touch /at-gate\nread -r go < /gate\n$&',
  )
  if (patched === script) throw new Error(`${service}: cannot insert the gate, no line starts Serf`)
  await writeFile(service, patched)
}
