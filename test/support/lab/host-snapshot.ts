import { IMAGE } from '../images.ts'
import type { LabHost } from './host.ts'

const SCRIPT = `ip route; ip -6 route | sed /fe80/d; ip rule; ip -br link | sed 's/[@ ].*//'
  docker run --rm --network=host --cap-add=NET_ADMIN --entrypoint=nft ${IMAGE} -s list ruleset
  iptables-save | grep '^-'
  docker network ls --format '{{.Name}}'; docker ps -a --format '{{.Names}}'; docker volume ls -q`

/** A host's routes, interfaces, rules, networks, containers and volumes, one on each line. */
export const snapshotHost = (host: LabHost): Promise<string> => host.exec(['sh', '-ec', SCRIPT])
