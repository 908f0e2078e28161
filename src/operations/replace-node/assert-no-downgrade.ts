import { findHostNode } from '../../connect/nodes/find-host.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { isNewerVersion } from '../../spec/versions/version-floor.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import { buildIdentityOf } from '../base-image/build-identity.ts'

/** Throws CommandError `conflict` if the machine's host node or its image `serfnode` is newer than `version`. */
export const assertNoDowngrade = async (
  remote: Pick<Docker, 'inspectImage' | 'listContainers' | 'inspectContainer'>,
  hostName: string,
  version: string,
): Promise<void> => {
  for (const existing of [await findHostNode(remote), await remote.inspectImage(SERFNODE_IMAGE)]) {
    const installed = existing && buildIdentityOf(existing).version
    if (!installed || !isNewerVersion(installed, version)) continue
    throw new CommandError(
      'conflict',
      `${hostName} has Serfnode ${installed}, and this would downgrade it to ${version}`,
      {
        hint: `run this where the command and the image ${SERFNODE_IMAGE} are ${installed} or newer; see docs/operate/upgrading.md`,
      },
    )
  }
}
