import type { Option } from 'commander'
import { option } from '../command.ts'
import { secondsOption } from '../input/duration.ts'

export const downOptions = (): Option[] => [
  option(
    '-v, --volumes',
    'also delete the volumes that the file names, except external ones, and anonymous volumes',
  ),
  option('--rmi <type>', 'also delete images: those without a name in the file, or all').choices([
    'local',
    'all',
  ]),
  secondsOption('-t, --timeout <seconds>', 'how long a container may take to stop'),
  option('--remove-orphans', 'also remove one-off containers, and services not in the file'),
  option('-y, --yes', 'do not ask before deleting the volumes of a named cluster'),
]

/** What `--remove-orphans=false` is translated to. */
export const keepOrphansOption = (): Option =>
  option('--no-remove-orphans', 'keep orphans despite COMPOSE_REMOVE_ORPHANS').hideHelp()
