import { sweepScenes } from "./every-step-sweep.ts";

sweepScenes(({ change }) => change !== "election");
