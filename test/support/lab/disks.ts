// Faults of a host's disk: a copy of it on another machine, and damaged state files.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { STATE_DIR } from '../../../src/cluster/secret/secret-file.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'
import { runLocally } from './programs.ts'

/** A file with two links after `cp -al` is not part of an image, and may change. */
const UNSHARE = `find "$1" -type f -links 2 -exec sh -ec 'for f; do cp -a "$f" "$f.copy"; mv "$f.copy" "$f"; done' sh {} +`
/** It starts two programs for each of the thousands of files of a database. */
const UNSHARE_TIMEOUT_MS = 300_000

/** Shuts `from` down, and replaces the engine's data on `to` with a copy of its own. Both are then off. */
export const cloneDisk = async (lab: Lab, from: string, to: string): Promise<void> => {
  const { data } = labNames(lab.id)
  await Promise.all([lab.stop(from), lab.kill(to)])
  await rm(join(data, to), { recursive: true })
  await runLocally('cp', ['-al', join(data, from), join(data, to)])
  await runLocally('sh', ['-ec', UNSHARE, 'sh', join(data, to)], { timeoutMs: UNSHARE_TIMEOUT_MS })
}

/** Shell commands that damage the file `$f`. */
export const DAMAGES = {
  empty: ': >"$f"',
  truncated: 'truncate -s 9 "$f"',
  zeros: 'head -c 512 /dev/zero >"$f"',
  shape: 'echo 7 >"$f"',
  directory: 'rm -f "$f"; mkdir "$f"',
}

/** Kills the host's node, damages these files of its state, and starts it again. Its replicas keep running. */
export const damageStateFiles = async (
  host: LabHost,
  files: Readonly<Record<string, keyof typeof DAMAGES>>,
  node = 'serfnode-host',
): Promise<void> => {
  const format = `{{range .Mounts}}{{if eq .Destination "${STATE_DIR}"}}{{.Source}}{{end}}{{end}}`
  const volume = await host.docker('inspect', '--format', format, node)
  const layer = await host.docker('inspect', '--format', '{{.GraphDriver.Data.UpperDir}}', node)
  await host.docker('kill', node)
  const script = Object.entries(files).map(([name, kind]) => `f=${name}; ${DAMAGES[kind]}`)
  await host.exec(['sh', '-ec', `cd "$1"; ${script.join('; ')}`, 'sh', volume || layer + STATE_DIR])
  await host.docker('start', node)
}
