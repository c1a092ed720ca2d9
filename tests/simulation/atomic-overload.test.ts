import { simTests } from '@flotilla/simulator';

// These seeds have a fast network. Timeouts are then too short for the usual limits of admission control to help.
simTests(import.meta.resolve('./atomic-overload.sim.ts'), { seeds: [4, 5], jobs: 1 });
