import type { Screen } from '../../lib/terminal/screen.ts'
import type { ListedVolume } from '../../operations/volumes/volume-listing.ts'
import { formatAge, formatSize } from '../../spec/units.ts'
import { shortVolumeName } from '../../views/diagnosis/custody-notes.ts'
import { describeWholeCopies } from '../../views/text/describe-copies.ts'
import { type Column, renderTable } from './table.ts'

/** A smaller difference would not make anybody doubt a copy. */
const isSparse = ({ bytes = 0, file_bytes = 0 }: ListedVolume): boolean =>
  file_bytes - bytes > Math.max(1e6, 0.1 * file_bytes)

/** A copy has holes where the original has zeros, so its space on disk would suggest that it lacks data. */
const formatVolumeSize = (volume: ListedVolume): string => {
  const size = isSparse(volume) ? volume.file_bytes : volume.bytes
  return size === undefined ? '-' : formatSize(size)
}

const describeCopy = ({
  is_whole,
  whole_copies,
  progress = 'does not serve',
}: NonNullable<ListedVolume['replicated']>): string =>
  `${describeWholeCopies(whole_copies)}${is_whole ? '' : `; this one ${progress}`}`

const COLUMNS: readonly Column<ListedVolume>[] = [
  { title: 'VOLUME', value: ({ name }) => shortVolumeName(name), rank: 0, overflow: 'never' },
  { title: 'SERVICE', value: ({ service = '-' }) => service, rank: 4 },
  { title: 'HOST', value: ({ host }) => host, rank: 1 },
  {
    title: 'SIZE',
    value: formatVolumeSize,
    rank: 3,
    overflow: 'never',
  },
  { title: 'STATE', value: ({ state }) => state, rank: 2, overflow: 'never' },
  {
    title: 'AGE',
    value: ({ taken }) => (taken ? formatAge(Date.now() - Date.parse(taken)) : ''),
    rank: 3,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'COPIES',
    value: ({ copies, replicated }) =>
      replicated
        ? describeCopy(replicated)
        : copies
            .map(({ host, taken }) => `${host}, ${formatAge(Date.now() - Date.parse(taken))} old`)
            .join('; '),
    rank: 5,
    overflow: 'below',
    optional: true,
  },
  {
    title: 'NOTE',
    value: (volume) =>
      isSparse(volume) ? `sparse, takes ${formatSize(volume.bytes ?? 0)} on disk` : '',
    rank: 6,
    overflow: 'below',
    optional: true,
  },
]

export const renderVolumes = (volumes: readonly ListedVolume[], screen: Screen): string =>
  renderTable(COLUMNS, volumes, screen)
