import type {
  ArchivedSet,
  ArchivedVolume,
  ArchiveManifest,
} from '../../../../src/operations/volumes/archives/manifest.ts'

export const named = (key: string, service = 'shop/db'): ArchivedVolume => ({
  name: `shop_${key}`,
  service,
  labels: { 'com.docker.compose.project': 'shop', 'com.docker.compose.volume': key },
})

export const anonymous = (digit: string, number = 1, target = '/data'): ArchivedVolume => ({
  name: digit.repeat(64),
  service: 'shop/db',
  anonymous: { number, target, by_image: true },
  labels: {},
})

export const setOf = (...volumes: ArchivedVolume[]): ArchivedSet => ({
  services: [...new Set(volumes.map(({ service }) => service!))],
  images: [],
  host: 'h1',
  arch: 'amd64',
  constraints: [],
  is_pinned: false,
  volumes,
})

export const manifestOf = (...sets: ArchivedSet[]): ArchiveManifest => ({
  version: 1,
  project: 'shop',
  created: '2027-01-15T02:00:11.000Z',
  sets,
  omitted: [],
})
