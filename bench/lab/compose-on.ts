import { ensureCompose } from '../../scripts/setup/compose.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { realCompose } from '../../test/support/real-compose.ts'
import type { Tool } from '../kit/compare-commands.ts'
import { composeProject } from '../kit/compose-project.ts'
import { installCommand } from '../kit/installed-command.ts'
import type { ScenarioContext } from '../kit/scenario.ts'

/** Returns a function that runs a Compose command on a host. Each tool has its own `composeProject`. */
export const composeOn = async (
  { cluster: { folder }, signal }: ScenarioContext,
  host: LabHost,
  more: Record<string, object> = {},
) => {
  await ensureCompose(createSteps(), signal)
  // Lab hosts share this machine's temporary folder.
  const fileOf = (name: string, port: number) =>
    composeProject(folder, { name, port, more }, signal).file
  const lines = {
    serfnode: ['node', installCommand(folder), 'compose', '-f', fileOf('ours', 18_081)],
    compose: [await realCompose(), '-f', fileOf('theirs', 18_082)],
  }
  return (tool: Tool, argv: readonly string[], variables: readonly string[] = []) =>
    host.exec([
      'env',
      '-C',
      folder,
      '-u',
      'NODE_EXTRA_CA_CERTS',
      ...variables,
      ...lines[tool],
      ...argv,
    ])
}
