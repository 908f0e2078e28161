import { TEST_LABEL, tryDocker } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { ScenarioContext } from './scenario.ts'

type ChildProgram = {
  /** Names the program in an error. */
  name: string
  /** The path of its bundle. */
  program: string
  args: readonly string[]
  /** The container of the node. */
  node: string
  timeoutMs: number
}

/** Runs a program in a container that shares the node's network and hosts file. Returns the JSON that it prints. */
export const runAsChild = async <Result>(
  { cluster }: Pick<ScenarioContext, 'cluster'>,
  { name, program, args, node, timeoutMs }: ChildProgram,
): Promise<Result> => {
  const flags = [
    ['--network', `container:${node}`],
    ['--label', 'io.serfnode.helper=bench'],
    ['--label', `${TEST_LABEL}=${cluster.cluster}`],
    ['-v', `${program}:/${name}:ro`],
    ['--entrypoint', '/usr/local/bin/node'],
  ].flat()
  const command = ['run', '--rm', ...flags, IMAGE, `/${name}`, ...args]
  const { code, stdout, stderr } = await tryDocker(command, timeoutMs)
  if (code !== 0) throw new Error(`${name}: exit ${code}: ${stderr}`)
  return JSON.parse(stdout)
}
