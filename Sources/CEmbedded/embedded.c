// In C, because Swift takes a minute to compile these files as arrays of numbers.
#include "embedded.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

#define BEGIN(name) {name, (const unsigned char[]){
#define END , 0}},

static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
BEGIN("page/beginning.js")
#embed "../Views/Page/beginning.js"
END
BEGIN("page/caches.js")
#embed "../Views/Page/caches.js"
END
BEGIN("page/chart.js")
#embed "../Views/Page/chart.js"
END
BEGIN("page/compare.js")
#embed "../Views/Page/compare.js"
END
BEGIN("page/dots.js")
#embed "../Views/Page/dots.js"
END
BEGIN("page/elements.js")
#embed "../Views/Page/elements.js"
END
BEGIN("page/events.js")
#embed "../Views/Page/events.js"
END
BEGIN("page/experiment.js")
#embed "../Views/Page/experiment.js"
END
BEGIN("page/faults.js")
#embed "../Views/Page/faults.js"
END
BEGIN("page/film.js")
#embed "../Views/Page/film.js"
END
BEGIN("page/header.js")
#embed "../Views/Page/header.js"
END
BEGIN("page/help.js")
#embed "../Views/Page/help.js"
END
BEGIN("page/holdings.js")
#embed "../Views/Page/holdings.js"
END
BEGIN("page/index.html")
#embed "../Views/Page/index.html"
END
BEGIN("page/layout.js")
#embed "../Views/Page/layout.js"
END
BEGIN("page/line.js")
#embed "../Views/Page/line.js"
END
BEGIN("page/live.js")
#embed "../Views/Page/live.js"
END
BEGIN("page/main.js")
#embed "../Views/Page/main.js"
END
BEGIN("page/map.js")
#embed "../Views/Page/map.js"
END
BEGIN("page/menu.js")
#embed "../Views/Page/menu.js"
END
BEGIN("page/messages.js")
#embed "../Views/Page/messages.js"
END
BEGIN("page/pace.js")
#embed "../Views/Page/pace.js"
END
BEGIN("page/page.css")
#embed "../Views/Page/page.css"
END
BEGIN("page/path.js")
#embed "../Views/Page/path.js"
END
BEGIN("page/places.js")
#embed "../Views/Page/places.js"
END
BEGIN("page/player.js")
#embed "../Views/Page/player.js"
END
BEGIN("page/plot.js")
#embed "../Views/Page/plot.js"
END
BEGIN("page/region.js")
#embed "../Views/Page/region.js"
END
BEGIN("page/replay.css")
#embed "../Views/Page/replay.css"
END
BEGIN("page/sample.js")
#embed "../Views/Page/sample.js"
END
BEGIN("page/scales.js")
#embed "../Views/Page/scales.js"
END
BEGIN("page/sentence.js")
#embed "../Views/Page/sentence.js"
END
BEGIN("page/simulation.js")
#embed "../Views/Page/simulation.js"
END
BEGIN("page/stage.js")
#embed "../Views/Page/stage.js"
END
BEGIN("page/standings.js")
#embed "../Views/Page/standings.js"
END
BEGIN("page/state.js")
#embed "../Views/Page/state.js"
END
BEGIN("page/strip.js")
#embed "../Views/Page/strip.js"
END
BEGIN("page/triggers.js")
#embed "../Views/Page/triggers.js"
END
BEGIN("page/underway.js")
#embed "../Views/Page/underway.js"
END
BEGIN("page/ways.js")
#embed "../Views/Page/ways.js"
END
BEGIN("prices.json")
#embed "../Pricing/Data/prices.json"
END
BEGIN("aws-rtt.csv")
#embed "../Topology/Data/aws-rtt.csv"
END
BEGIN("report.html")
#embed "../Experiments/Reports/Data/report.html"
END
BEGIN("topologies/cached.yaml")
#embed "../../topologies/cached.yaml"
END
BEGIN("topologies/closed.yaml")
#embed "../../topologies/closed.yaml"
END
BEGIN("topologies/five-regions.yaml")
#embed "../../topologies/five-regions.yaml"
END
BEGIN("topologies/global-ten.yaml")
#embed "../../topologies/global-ten.yaml"
END
BEGIN("topologies/local.yaml")
#embed "../../topologies/local.yaml"
END
BEGIN("topologies/one-region.yaml")
#embed "../../topologies/one-region.yaml"
END
BEGIN("topologies/three-hosts.yaml")
#embed "../../topologies/three-hosts.yaml"
END
BEGIN("topologies/three-regions.yaml")
#embed "../../topologies/three-regions.yaml"
END
BEGIN("topologies/two-small.yaml")
#embed "../../topologies/two-small.yaml"
END
BEGIN("experiments/bad-deploy.yaml")
#embed "../../scripts/experiments/bad-deploy.yaml"
END
BEGIN("experiments/clock-skew.yaml")
#embed "../../scripts/experiments/clock-skew.yaml"
END
BEGIN("experiments/cut-and-heal.yaml")
#embed "../../scripts/experiments/cut-and-heal.yaml"
END
BEGIN("experiments/double-email.yaml")
#embed "../../scripts/experiments/double-email.yaml"
END
BEGIN("experiments/empty-dns-2025.yaml")
#embed "../../scripts/experiments/empty-dns-2025.yaml"
END
BEGIN("experiments/failover-by-checks.yaml")
#embed "../../scripts/experiments/failover-by-checks.yaml"
END
BEGIN("experiments/failover-by-hand.yaml")
#embed "../../scripts/experiments/failover-by-hand.yaml"
END
BEGIN("experiments/github-2018.yaml")
#embed "../../scripts/experiments/github-2018.yaml"
END
BEGIN("experiments/gray-link.yaml")
#embed "../../scripts/experiments/gray-link.yaml"
END
BEGIN("experiments/late-consumer.yaml")
#embed "../../scripts/experiments/late-consumer.yaml"
END
BEGIN("experiments/leader-killed.yaml")
#embed "../../scripts/experiments/leader-killed.yaml"
END
BEGIN("experiments/lose-a-region.yaml")
#embed "../../scripts/experiments/lose-a-region.yaml"
END
BEGIN("experiments/migration.yaml")
#embed "../../scripts/experiments/migration.yaml"
END
BEGIN("experiments/one-way-cut.yaml")
#embed "../../scripts/experiments/one-way-cut.yaml"
END
BEGIN("experiments/raw-clocks.yaml")
#embed "../../scripts/experiments/raw-clocks.yaml"
END
BEGIN("experiments/recovery-window.yaml")
#embed "../../scripts/experiments/recovery-window.yaml"
END
BEGIN("experiments/region-dead.yaml")
#embed "../../scripts/experiments/region-dead.yaml"
END
BEGIN("experiments/region-errors.yaml")
#embed "../../scripts/experiments/region-errors.yaml"
END
BEGIN("experiments/region-refuses.yaml")
#embed "../../scripts/experiments/region-refuses.yaml"
END
BEGIN("experiments/region-slow.yaml")
#embed "../../scripts/experiments/region-slow.yaml"
END
BEGIN("experiments/replica-denied.yaml")
#embed "../../scripts/experiments/replica-denied.yaml"
END
BEGIN("experiments/rolling-restart.yaml")
#embed "../../scripts/experiments/rolling-restart.yaml"
END
BEGIN("experiments/silent-alarm.yaml")
#embed "../../scripts/experiments/silent-alarm.yaml"
END
BEGIN("experiments/slow-expiry.yaml")
#embed "../../scripts/experiments/slow-expiry.yaml"
END
BEGIN("experiments/stale-cache.yaml")
#embed "../../scripts/experiments/stale-cache.yaml"
END
BEGIN("experiments/step-in-load.yaml")
#embed "../../scripts/experiments/step-in-load.yaml"
END
BEGIN("experiments/strong-or-fast.yaml")
#embed "../../scripts/experiments/strong-or-fast.yaml"
END
BEGIN("experiments/strong-replica-lost.yaml")
#embed "../../scripts/experiments/strong-replica-lost.yaml"
END
BEGIN("experiments/tombstones.yaml")
#embed "../../scripts/experiments/tombstones.yaml"
END
BEGIN("experiments/two-failures.yaml")
#embed "../../scripts/experiments/two-failures.yaml"
END
BEGIN("experiments/agreement/paused-replication.yaml")
#embed "../../scripts/experiments/agreement/paused-replication.yaml"
END
BEGIN("experiments/agreement/replica-under-load.yaml")
#embed "../../scripts/experiments/agreement/replica-under-load.yaml"
END
BEGIN("experiments/clusters/raw-clocks.yaml")
#embed "../../scripts/experiments/clusters/raw-clocks.yaml"
END
    {0, 0},
};

const char *atoll_embedded_name(int place) { return files[place].name; }

const unsigned char *atoll_embedded_text(int place) { return files[place].text; }
