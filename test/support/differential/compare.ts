// Lets the real Docker Compose and Serfnode each create the containers and networks of a project on one
// engine, and compares them. No container of the project is started.
import { join } from 'node:path'
import { DIST } from '../../../scripts/setup/paths.ts'
import type { ProcessResult } from '../../../scripts/setup/run.ts'
import type { ComposeProject } from '../../../src/spec/compose/model.ts'
import { orThrow } from '../lab/programs.ts'
import { realCompose } from '../real-compose.ts'
import { type Difference, findDifferences } from './differences.ts'
import { type Snapshot, toSnapshot } from './snapshot.ts'

/** Runs a program where `docker` reaches the engine. */
export type RunProgram = (line: readonly string[]) => Promise<ProcessResult>

/** A project's folder, and the flags that go before the command. */
export type ProjectLocation = { folder: string; flags?: readonly string[] }

export type Comparison = { containers: number; differences: Difference[] }

const SERFNODE = ['node', join(DIST, 'cli.cjs'), 'compose']

const output = async (run: RunProgram, line: readonly string[]): Promise<string> =>
  orThrow(line.join(' '), await run(line))

const inProject = ({ folder, flags = [] }: ProjectLocation, tool: readonly string[]): string[] => [
  ...['env', '-C', folder, `DOCKER_CONFIG=${join(folder, 'docker-config')}`],
  ...tool,
  ...flags,
]

/** The project as Compose reads it. */
export const readWithCompose = async (
  run: RunProgram,
  location: ProjectLocation,
): Promise<ComposeProject> => {
  const compose = inProject(location, [await realCompose()])
  return JSON.parse(await output(run, [...compose, 'config', '--format', 'json']))
}

/** Throws if either tool refuses the project. */
export const compareWithCompose = async (
  run: RunProgram,
  location: ProjectLocation,
): Promise<Comparison> => {
  const project = await readWithCompose(run, location)
  const { name } = project
  const compose = await createAndInspect(run, inProject(location, [await realCompose()]), name)
  const serfnode = await createAndInspect(run, inProject(location, SERFNODE), name)
  return {
    containers: [...compose.keys()].filter((object) => object.startsWith('container ')).length,
    differences: findDifferences({ compose, serfnode }, project),
  }
}

const createAndInspect = async (
  run: RunProgram,
  tool: readonly string[],
  project: string,
): Promise<Snapshot> => {
  const inspect = async (kind: string, ...list: string[]) => {
    const filter = ['--filter', `label=com.docker.compose.project=${project}`]
    const ids = (await output(run, ['docker', kind, ...list, '-q', ...filter]))
      .split('\n')
      .filter(Boolean)
    return ids.length > 0 ? JSON.parse(await output(run, ['docker', kind, 'inspect', ...ids])) : []
  }
  try {
    await output(run, [...tool, 'create'])
    return toSnapshot(
      await inspect('container', 'ls', '-a'),
      await inspect('volume', 'ls'),
      await inspect('network', 'ls'),
    )
  } finally {
    await run([...tool, 'down', '-v'])
  }
}
