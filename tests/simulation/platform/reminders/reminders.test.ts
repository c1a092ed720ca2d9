import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./reminders.sim.ts'), { seeds: 4, jobs: 1 });
