import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { link, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { DockerCli } from './docker.ts'
import { run } from './run.ts'

/** Like `docker import --platform`, which in Docker 20.10 records the engine's architecture instead. */
export const importForeignImage = async (
  docker: DockerCli,
  { tar, name, architecture }: { tar: string; name: string; architecture: string },
  signal: AbortSignal,
): Promise<void> => {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(tar)) hash.update(chunk)
  const created = new Date().toISOString()
  const rootfs = { type: 'layers', diff_ids: [`sha256:${hash.digest('hex')}`] }
  const config = {
    architecture,
    os: 'linux',
    created,
    config: { Cmd: ['bash'] },
    rootfs,
    history: [{ created }],
  }
  const manifest = [{ Config: 'config.json', RepoTags: [name], Layers: ['layer.tar'] }]
  const folder = await mkdtemp(`${tar}-`)
  try {
    await link(tar, join(folder, 'layer.tar'))
    await writeFile(join(folder, 'config.json'), JSON.stringify(config))
    await writeFile(join(folder, 'manifest.json'), JSON.stringify(manifest))
    const options = { timeoutMs: 300_000, signal }
    const files = ['manifest.json', 'config.json', 'layer.tar']
    await run('tar', ['-cf', 'image.tar', ...files], { ...options, cwd: folder })
    await docker(['load', '--input', join(folder, 'image.tar')], options)
  } finally {
    await rm(folder, { recursive: true })
  }
}
