/** The largest body of a request to Better Auth. A larger one gets 413. */
export const bodyBytes = 65_536;

/** How often a transaction of Better Auth runs while others change its rows. It then fails with `FLOTILLA_DATABASE_CONTENTION`. */
export const transactionAttempts = 5;
