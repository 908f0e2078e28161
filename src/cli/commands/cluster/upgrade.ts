import { restyle } from '../../../lib/terminal/screen.ts'
import { upgradeHost } from '../../../operations/upgrade/on-host/upgrade-host.ts'
import { type UpgradeOptions, upgradeCluster } from '../../../operations/upgrade/upgrade-cluster.ts'
import { argument, defineCommand, option } from '../../command.ts'

export const upgrade = defineCommand<UpgradeOptions & { onHost?: string }>({
  summary: 'give every host the version of this command',
  description:
    "Replaces the node of one host at a time, while the services keep running. At a failure it restores that node, and stops. It also renews Debian's packages in the node and the HTTPS proxy, when it builds an image or they are over 30 days old. It needs no Compose file, and no login to the other hosts. See docs/operate/upgrading.md.",
  arguments: [argument('[hosts...]', 'only these hosts')],
  options: [
    option(
      '--routers',
      "also fetch Debian's current packages and replace the routers, which ends their connections once",
    ),
    option('--dry-run', 'print what would be replaced, and change nothing'),
    option(
      '--on-host <image>',
      "only replace this engine's node, as the upgrade's helper does",
    ).hideHelp(),
  ],
  examples: [
    ['serfnode upgrade', 'after installing a new version of the command'],
    ['serfnode upgrade --routers', "to get Debian's security fixes, also without a new version"],
  ],
  runsIn: 'anywhere',
  run: async ({ onHost, ...options }, context) => {
    if (onHost === undefined) await upgradeCluster(options, context)
    else {
      // The command prints this container's log only afterwards.
      const err = restyle(context.err, { hidesProgress: true })
      await upgradeHost(
        { imageName: onHost, renewsRouter: options.routers === true },
        { ...context, err },
      )
    }
    return 0
  },
})
