import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Readable } from 'node:stream';
import type { Clock } from 'flotilla/engine';
import { fixedLimits } from '../limits.ts';

/** Drops the rest of a rejected body for a while, then closes its stream. Closing at once could overtake the response. */
export function dropRest(body: Readable, stream: ServerHttp2Stream, clock: Clock): void {
	body.resume();
	const patience = clock.setTimer(fixedLimits.rejectedBodyMs, () => {
		stream.close(constants.NGHTTP2_NO_ERROR);
	});
	stream.once('close', () => patience.cancel());
}
