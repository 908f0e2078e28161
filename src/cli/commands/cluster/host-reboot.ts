import { CommandError } from '../../../lib/command-error.ts'
import { DEFAULT_REBOOT_COMMAND } from '../../../operations/hosts/reboot/host-shell.ts'
import { openRebootActions } from '../../../operations/hosts/reboot/reboot-actions.ts'
import {
  cancelReboot,
  type RebootOptions,
  rebootHosts,
} from '../../../operations/hosts/reboot/reboot-hosts.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { allowOutageOption } from '../../options/lifecycle.ts'

export const hostReboot = defineCommand<RebootOptions & { cancel?: boolean }>({
  summary: 'reboot the hosts in turn, without losing a write',
  description:
    'Says which services will pause, and asks. Then drains one host at a time, hands its data over or stops its services with a last copy, reboots it, and waits until all is healthy. It raises no alert, and stops at the first trouble. Repeat it to go on. See docs/operate/reboot.md.',
  arguments: [argument('[hosts...]', 'only these hosts')],
  options: [
    option('--dry-run', 'only check the hosts, and show the plan'),
    option('-y, --yes', 'do not ask for confirmation'),
    option('--timeout <time>', 'how long a host may take to come back, or services to recover')
      .argParser(parseDurationOption)
      .default(600_000, '10m'),
    option('--command <command>', "what reboots a host; root's shell runs it there").default(
      DEFAULT_REBOOT_COMMAND,
    ),
    allowOutageOption(),
    option('--cancel', 'put the host of an unfinished reboot back into service').conflicts(
      'dryRun',
    ),
  ],
  examples: [
    ['serfnode host reboot', 'all hosts, as after an update of the kernel'],
    ['serfnode host reboot h2 --dry-run', 'which services would pause'],
  ],
  runsIn: 'anywhere',
  run: async ({ cancel, ...options }, context) => {
    if (cancel && options.hosts.length > 0)
      throw new CommandError('usage', '--cancel is for all hosts, and takes no names')
    await (cancel ? cancelReboot : rebootHosts)(options, context, await openRebootActions(context))
    return 0
  },
})
