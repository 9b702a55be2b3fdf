"""Atoll beside an independent queueing model, on generated systems."""

import pytest
from skipping_clock.test_clock_hazards import busy_loops
from sweeps import sweep

from production_load import queueing_model as model
from production_load.plans import EU, US, bounds, load_plan, outage, play, service_plan

GOODPUT = 0.8


def make_plan(place, system):
    capacity = {US: f"{system.primary}/s", EU: f"{system.standby}/s"}
    fleet = {"capacity": capacity, "shed": system.shed and f"{system.shed * 1000:.0f}ms"}
    budget = {"retry-budget": f"{system.budget:.0%}"} if system.budget else {}
    # The model has no tables, so nothing throttles and no write is lost.
    keys = {"production": f"{system.production}/s", "capacity": "off"}
    keys["expect"] = [f"goodput > {GOODPUT:.0%}", "lost >= 0"]
    if not system.checks_wait:
        load = fleet | budget | {"retries": system.retries}
        return load_plan(load, steps=[outage(system.outage, "refuse")], **keys)
    steps = [outage(system.outage)]
    return service_plan(place, fleet, retries=system.retries, customers=budget, steps=steps, **keys)


def observe(report, system):
    series, step = report["load"]["series"], report["load"]["step"]
    during = slice(
        round((model.FAULT + model.SWITCH) / step), int((model.FAULT + system.outage) / step)
    )
    share = sum(series["served"][during]) / sum(series["offered"][during])
    return model.classify(share, has_recovered=not bounds(report, "recovered")["never"])


def check_outcome(place, system, *options):
    _, report = play(place, make_plan(place, system), *options)
    observed, expected = observe(report, system), model.clear_outcome(system)
    print(system, "model:", expected, "Atoll:", observed)
    assert expected in (None, observed)
    if observed == "storm":
        assert report["verdict"] == "broken" and report["cause"]["kind"] == "retry-storm"
    return report


def check_headroom(place, system, *options):
    _, report = play(place, make_plan(place, system), "--headroom", *options)
    observed, expected = report["headroom"]["limit"], model.headroom(system, GOODPUT)
    print(system, f"model: {expected:.0f} Atoll: {observed}")
    assert observed == pytest.approx(expected, rel=0.1)


@pytest.mark.computes
@pytest.mark.parametrize("seed", sweep(range(190), in_ci=4))
def test_a_simulated_system(tmp_path, seed):
    system = model.System.draw(seed, checks_wait=False)
    report = check_outcome(tmp_path, system, "--simulate")
    check_headroom(tmp_path, system, "--simulate")
    if report["verdict"] == "broken" and report["cause"]["kind"] in ("retry-storm", "undersized"):
        advised = report["cause"]["remedy"].split("capacity of ")[1].split("/s")[0]
        plan = make_plan(tmp_path, system)
        plan["load"]["capacity"][EU] = f"{advised}/s"
        assert play(tmp_path, plan, "--simulate")[0] == 0


@pytest.mark.release
@pytest.mark.parametrize("loops", [0, 2])
@pytest.mark.parametrize("seed", range(190, 200))
def test_a_system_of_real_processes(tmp_path, seed, loops):
    system = model.System.draw(seed, checks_wait=True)
    with busy_loops(loops):
        check_outcome(tmp_path, system)
        check_headroom(tmp_path, system)
