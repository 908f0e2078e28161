import { CommandError } from '../../lib/command-error.ts'
import { isInImage } from '../../operations/installed-files.ts'
import {
  findPluginFolders,
  installPlugin,
  type PluginName,
  uninstallPlugin,
} from '../../operations/plugin/plugin-files.ts'
import { defineCommand, option } from '../command.ts'

type PluginOptions = { compose?: boolean; system?: boolean }

const systemOption = () => option('--system', 'for all users of this machine; needs root')

const assertOutsideImage = (): void => {
  if (!isInImage()) return
  throw new CommandError('usage', "a command in a container cannot change the machine's plugins", {
    hint: 'install the command with Node.js, as in docs/reference/installation.md',
  })
}

export const pluginInstall = defineCommand<PluginOptions>({
  summary: 'make this command available as docker serfnode',
  description:
    'Writes a script into ~/.docker/cli-plugins. An existing plugin of that name is set aside, and plugin rm restores it. Repeat the command if Node.js or Serfnode moves to another folder.',
  arguments: [],
  options: [option('--compose', 'also as docker compose'), systemOption()],
  examples: [
    ['serfnode plugin install --compose', 'scripts that call docker compose then use Serfnode'],
  ],
  runsIn: 'anywhere',
  run: async (options, { env, out }) => {
    assertOutsideImage()
    const folders = await findPluginFolders(options, env)
    const names: PluginName[] = options.compose ? ['compose', 'serfnode'] : ['serfnode']
    // Absolute paths, since systemd and cron have another PATH.
    const program = process.argv.slice(0, 2).toSpliced(1, 0, '--')
    for (const name of names)
      for (const line of await installPlugin(name, program, folders)) out.line(line)
    return 0
  },
})

export const pluginRm = defineCommand<PluginOptions>({
  summary: "remove Serfnode's plugins, and restore those that they replaced",
  arguments: [],
  options: [option('--compose', 'only docker compose'), systemOption()],
  examples: [['serfnode plugin rm --compose', 'docker compose is the real Compose again']],
  runsIn: 'anywhere',
  run: async (options, { env, out }) => {
    assertOutsideImage()
    const { target } = await findPluginFolders(options, env)
    const names: PluginName[] = options.compose ? ['compose'] : ['compose', 'serfnode']
    const lines = (await Promise.all(names.map((name) => uninstallPlugin(name, target)))).flat()
    if (lines.length === 0) out.line(`nothing to remove in ${target}`)
    for (const line of lines) out.line(line)
    return 0
  },
})
