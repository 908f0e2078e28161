import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { type CliResult, serfnode } from '../../harness.ts'

/** The files of a project in a folder `shop`, and how the command is called there. */
export type Setup = {
  files: Record<string, string | Buffer>
  /** The options before `config`, separated by spaces. */
  flags?: string
  /** The services after `config`. */
  services?: string[]
  env?: Record<string, string>
  /** The current folder, relative to `shop`. */
  cwd?: string
  stdin?: string
}

/** In `has` and `fails`, the folder `shop` is written `/shop`. */
export type Layout = Setup &
  (
    | {
        /** Values of the model by dotted path. */
        has: Record<string, unknown>
        fails?: never
      }
    | { fails: RegExp; has?: never }
  )

/** Layouts by the behaviour that they show. */
export type Layouts = Record<string, Layout>

/** A file with the service `web`, which has an image and these keys. */
export const web = (keys = ''): string => `services: {web: {image: a, ${keys}}}\n`

export type Workspace = {
  /** The folder that contains `shop`. */
  root: string
  cwd: string
  env: Record<string, string>
  /** The arguments of `compose` that run `config` with these options. */
  argv(...options: string[]): string[]
  config(...options: string[]): Promise<CliResult>
}

/** Writes the files into a folder that is removed after the test. */
export const createWorkspace = async (t: TestContext, setup: Setup): Promise<Workspace> => {
  const root = await realpath(await mkdtemp(join(tmpdir(), 'sntest-layout-')))
  t.after(() => rm(root, { recursive: true }))
  const cwd = join(root, 'shop', setup.cwd ?? '')
  await mkdir(cwd, { recursive: true })
  for (const [name, content] of Object.entries(setup.files)) {
    const file = join(root, 'shop', name)
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, content)
  }
  const env = { HOME: join(root, 'home'), ...setup.env }
  const argv = (...options: string[]): string[] => [
    ...(setup.flags?.split(' ') ?? []),
    'config',
    ...options,
    ...(setup.services ?? []),
  ]
  const config = (...options: string[]): Promise<CliResult> =>
    serfnode(['compose', ...argv(...options)], { cwd, env, stdin: setup.stdin ?? '' })
  return { root, cwd, env, argv, config }
}
