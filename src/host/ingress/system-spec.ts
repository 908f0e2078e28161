import { stableHash } from '../../lib/hash.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../spec/versions/capabilities.ts'

/**
 * Raise it with any change to the spec of a system service. Hosts of older releases run the new spec
 * too, from their own images.
 */
const REVISION = 1

/** Each host puts in the image of its node. */
const PLACEHOLDER_IMAGE = 'serfnode-node-image'

export type SystemService = Pick<ServiceSpec, 'host'> &
  Partial<Pick<ServiceSpec, 'in_place' | 'listens' | 'networking'>> & {
    name: string
    container: Omit<ServiceSpec['container'], 'Image'>
    /** The settings that the spec depends on, as a text that is the same in every release. */
    inputs: string
  }

export const toSystemSpec = (service: SystemService): ServiceSpec => {
  const { name, inputs, container, host, ...rest } = service
  return withCapabilityConstraints({
    version: stableHash([name, inputs, REVISION]).slice(0, 16),
    system: { inputs, revision: REVISION },
    replicas: 1,
    image: PLACEHOLDER_IMAGE,
    // An image without an id is neither fetched nor tagged.
    image_id: '',
    image_mark: '',
    placement: { ...DEFAULT_PLACEMENT, is_global: true },
    container: { ...container, Image: PLACEHOLDER_IMAGE, Healthcheck: { Test: ['NONE'] } },
    host: {
      ...host,
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges', ...(host.SecurityOpt ?? [])],
      // The image declares a volume there.
      Tmpfs: { ...host.Tmpfs, '/serfnode': 'size=4k' },
    },
    networking: { attachments: [], addressing: 'virtual', ports: [], links: [] },
    restart: { policy: 'always' },
    in_place: false,
    has_udp: false,
    files: [],
    listens: [],
    exposes: [],
    ports: [],
    networks: [],
    aliases: [],
    needs: [],
    ...rest,
  })
}
