import type { HostClient } from '../../connect/api/host-client.ts'
import { connectOtherEngines } from '../../connect/engine/host-engines.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { findCopies } from '../../runtime/images/find-image.ts'
import type { ReleaseView } from '../../views/release-view.ts'
import { formatImage } from './release-names.ts'

/** Throws CommandError `not-found` if neither a registry nor a reachable host has the release's image. */
export const assertImageExists = async (host: HostClient, release: ReleaseView): Promise<void> => {
  const { service, number, image } = release
  if (image.digest !== undefined) return
  const identity = { image: image.name, image_id: image.id, image_mark: image.mark }
  const mayHave = (engine: Docker): Promise<boolean> =>
    // An engine that does not answer is no reason to refuse a rollback.
    findCopies(engine, identity)
      .next()
      .then(
        ({ done }) => !done,
        () => true,
      )
  if (await mayHave(host.docker)) return
  for (const engine of await connectOtherEngines(host)) if (await mayHave(engine)) return
  throw new CommandError(
    'not-found',
    `${service}: no reachable host has the image of release ${number} any more: ${formatImage(image)}`,
    {
      hint: [
        {
          text: 'nothing was rolled back; build that version again, and run',
          command: 'serfnode up',
        },
      ],
    },
  )
}
