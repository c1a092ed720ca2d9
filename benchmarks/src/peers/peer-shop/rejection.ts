/** An error for clients: an HTTP status, a code, and further data. */
export class Rejection extends Error {
	readonly status: number;
	readonly code: string;
	readonly data: object;

	constructor(status: number, code: string, data: object = {}) {
		super(code);
		this.status = status;
		this.code = code;
		this.data = data;
	}
}
