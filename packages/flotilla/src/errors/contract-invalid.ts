/** The part of the error table that a browser with a contract loads. */
export const contractInvalid = {
	effect: 'none',
	remedy: 'Change the contract as described in the message.',
} as const;
