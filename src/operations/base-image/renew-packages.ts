import type { Docker } from '../../drivers/docker/client.ts'
import { removeReplaced } from './build-base-image.ts'
import { buildFromText } from './build-from-text.ts'
import { PACKAGES_LABEL } from './build-identity.ts'

export const RENEWED_BASE = 'serfnode-base:renewed'

/** Of the first stage of image/Dockerfile, which the classic builder leaves behind. */
const STRIP_STAGE_LABEL = 'io.serfnode.stage=strip'

/** The file makes each layer unique, so that no later step of a build is taken from the cache. */
const DOCKERFILE = `ARG BASE
FROM \${BASE}
RUN apt-get update --error-on=any \\
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y --with-new-pkgs --no-install-recommends \\
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb \\
 && date -u -Ins > /etc/serfnode-packages
`

/** Builds `base` with Debian's current packages, and resolves to the name of the result. */
export const renewPackages = async (
  docker: Docker,
  base: string,
  { note, signal }: { note: (step: string) => void; signal: AbortSignal },
): Promise<string> => {
  note("fetching Debian's current packages")
  const labels = { [PACKAGES_LABEL]: new Date().toISOString() }
  const options = { tag: RENEWED_BASE, buildArgs: { BASE: base }, labels, noCache: true }
  const earlier = await docker.listImages({ labels: [PACKAGES_LABEL, STRIP_STAGE_LABEL] })
  const previous = await docker.inspectImage(RENEWED_BASE)
  await buildFromText(docker, DOCKERFILE, options, signal)
  // No build can take these from the cache again.
  for (const { Id } of [...earlier, ...(previous ? [previous] : [])])
    await removeReplaced(docker, Id)
  return RENEWED_BASE
}
