import { priorities } from './job.ts';
import type { Line } from './lanes.ts';

/** Notifies the other processes of a database that anything about its jobs may have changed. */
export const jobsMessage = 'jobs';

/** The message that a line has jobs from a place on. */
export function announcementOf({ operation, priority }: Line, place: number): string {
	return `${jobsMessage} ${operation} ${priority} ${place}`;
}

/** Reads an announcement; `undefined` for any other message. */
export function announcedBy(message: string): (Line & { readonly place: number }) | undefined {
	if (!message.startsWith(`${jobsMessage} `)) return undefined;
	const [, operation = '', name, place] = message.split(' ');
	const priority = priorities.find((one) => one === name);
	return priority && { operation, priority, place: Number(place) };
}
