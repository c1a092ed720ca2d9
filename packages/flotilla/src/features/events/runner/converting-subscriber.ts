import { type Emitting, inVersion, isIn } from '../model/major-versions.ts';
import type { Subscriber } from './reader-parts.ts';

/** Gives a subscriber each event in the major version that it has. @param versionOf See `Reader.emitterVersion`. */
export function convertingFor(
	subscriber: Subscriber,
	versionOf: () => number | undefined,
	emitter: Emitting,
): Subscriber {
	return {
		service: subscriber.service,
		deliver: (event, isFirst) => {
			const version = versionOf();
			if (isIn(version, event)) return subscriber.deliver(event, isFirst);
			return inVersion(version, event, emitter).then((one) => subscriber.deliver(one, isFirst));
		},
	};
}
