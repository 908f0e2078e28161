// Up to 1.9.4, for running hosts. Their router has version 2, and outlives an upgrade of the node: it
// lacks only a small fix of its DNS forwarder, which is not worth a cut connection.
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { ROUTER_VERSION_LABEL } from '../router/router-container.ts'

export const isRunningSecondRouter = ({ Config, State }: ContainerInspect): boolean =>
  State.Running && Config.Labels[ROUTER_VERSION_LABEL] === '2'
