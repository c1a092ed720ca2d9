import type { Network } from '../host/network.ts';
import { connect } from './connect.ts';
import { listen } from './listener.ts';

/** TCP and TLS on Node.js. */
export const nodeNetwork: Network = { listen, connect };
