import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { stableHash } from '../../lib/hash.ts'
import { withCapabilityConstraints } from '../../spec/service/capabilities.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../spec/service/service-spec.ts'

/**
 * Raise it with any change to the spec of a system service. Hosts of older releases run the new spec
 * too, from their own images.
 */
const REVISION = 1

export type SystemService = Pick<ServiceSpec, 'host'> &
  Partial<Pick<ServiceSpec, 'in_place' | 'listens' | 'networking'>> & {
    name: string
    container: Omit<ServiceSpec['container'], 'Image'>
    /** The settings that the spec depends on, as a text that is the same in every release. */
    inputs: string
  }

export const toSystemSpec = (service: SystemService): ServiceSpec => {
  const { name, inputs, container: config, host: HostConfig, ...rest } = service
  const { HostConfig: host, ...container } = helperConfig({
    ...config,
    Image: 'serfnode-node-image',
    HostConfig,
  })
  return withCapabilityConstraints({
    version: stableHash([name, inputs, REVISION]).slice(0, 16),
    system: { inputs, revision: REVISION },
    replicas: 1,
    image: container.Image,
    // An image without an id is neither fetched nor tagged.
    image_id: '',
    image_mark: '',
    placement: { ...DEFAULT_PLACEMENT, is_global: true },
    container,
    host,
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
