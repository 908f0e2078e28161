import type { DatedImage, Installation } from '../../../src/operations/upgrade/plan-upgrade.ts'
import { LABEL } from '../../../src/runtime/labels.ts'

export const imageOf = (version: string, labels: object = {}, fields: object = {}) =>
  ({
    Id: `image-${version}`,
    Architecture: 'amd64',
    Created: '2026-01-01T00:00:00Z',
    packagesAt: Date.parse('2026-01-01'),
    Config: { Labels: { [LABEL.image]: version, ...labels } },
    ...fields,
  }) as unknown as DatedImage

export const nodeOf = (
  image: DatedImage,
  { Config, HostConfig, ...fields }: Record<string, object> = {},
) =>
  ({
    Id: 'a'.repeat(64),
    Image: image.Id,
    packagesAt: image.packagesAt,
    Config: { ...image.Config, Image: 'serfnode', Hostname: 'a'.repeat(12), Env: [], ...Config },
    HostConfig: { NetworkMode: 'default', ...HostConfig },
    Mounts: [],
    NetworkSettings: { Networks: { bridge: {}, serfnode: {} } },
    ...fields,
  }) as unknown as Installation['node']
