import { TransportServer } from '../server.ts';
import { Instances } from './instances.ts';

/** Creates the two ends of connections. `Peers` gets it as a value, so that a process without a transport loads neither. */
export interface Connections {
	readonly outgoing: (...parts: ConstructorParameters<typeof Instances>) => Instances;
	readonly listen: typeof TransportServer.listen;
}

export const connections: Connections = {
	outgoing: (parts) => new Instances(parts),
	listen: (options) => TransportServer.listen(options),
};
