"use strict";
// Shows what the path events says. All addresses are relative: a proxy may serve this page below a path of its own.
// A page that hears nothing says "unknown": an old "quorate" would be a wrong yes.

const heartbeatLimit = 12000;
// As many lines as quorum status has.
const mostProblems = 12;
const marks = { quorate: "✓", inquorate: "✕", unknown: "?" };
const words = { quorate: "Quorate", inquorate: "Not quorate", unknown: "Unknown" };

let last = null;
let lastHeard = Date.now();
// The viewer's clock can be set. This one cannot, but stands still while some machines sleep.
let lastHeardSteady = performance.now();
let lostSince = null;

const element = id => document.getElementById(id);
const clock = text => new Date(text).toLocaleTimeString();
// The rest of an error is advice, which /status has.
const firstSentence = text => text.replace(/\. .*$/s, ".");
const date = text => new Date(text).toLocaleString();

function set(id, text) {
  const target = element(id);
  if (target.textContent !== text) {
    target.textContent = text;
  }
}

function make(name, text, className) {
  const made = document.createElement(name);
  made.textContent = text;
  if (className) {
    made.className = className;
  }
  return made;
}

function banner(state, detail) {
  element("banner").dataset.state = state;
  set("mark", marks[state]);
  set("state", words[state]);
  set("detail", detail);
  document.title = words[state] + " – quorum";
}

function detail(status) {
  if (status.state === "unknown") {
    return "Unknown since " + clock(status.since) + ": " + status.reasonText
      + (status.error ? ". " + firstSentence(status.error) : ".");
  }
  return "Since " + date(status.since) + (status.changing ? ", and the membership is changing." : ".");
}

function linkText(link, member) {
  if (!link.up) {
    return "link " + link.number + " down";
  }
  if (!link.tested) {
    return "link " + link.number + (member ? " in use" : " not tested");
  }
  return "link " + link.number + " up"
    + (link.latencyMicroseconds === null ? "" : ", " + (link.latencyMicroseconds / 1000).toFixed(2) + " ms");
}

function showNodes(status) {
  const rows = status.nodes.map(node => {
    const row = document.createElement("tr");
    const name = make("th", (node.name || "node " + node.id) + (node.local ? " (this node)" : ""));
    name.scope = "row";
    // What Pacemaker adds: "standby", "not fenced yet: resources wait".
    const addition = node.pacemaker && node.pacemaker.text;
    const kind = node.state === "member" && !addition ? "good"
      : node.state === "member" || node.state === "unknown" ? "unsure" : "bad";
    const links = make("td", "");
    for (const link of node.links) {
      links.append(make("span", linkText(link, node.state === "member"),
        "link " + (!link.up ? "bad" : link.tested ? "good" : "unsure")));
    }
    if (node.links.length === 0) {
      links.textContent = node.local ? "–" : "not known";
    }
    const state = node.state + (addition ? ", " + addition : "");
    row.append(name, make("td", state, kind), make("td", node.votes === null ? "–" : String(node.votes)), links);
    return row;
  });
  if (rows.length === 0) {
    const row = document.createElement("tr");
    const cell = make("td", "Not known.");
    cell.colSpan = 4;
    row.append(cell);
    rows.push(row);
  }
  element("nodes").replaceChildren(...rows);
  const missing = status.parts.filter(part => part.error !== null);
  element("missing").hidden = missing.length === 0;
  element("missing").replaceChildren(...missing.map(part =>
    make("li", "Not known: " + part.name + ". " + firstSentence(part.error))));
}

// The lines of quorum status, and what the gateway itself cannot do.
function showProblems(status) {
  const problems = status.problems || [];
  const shown = problems.slice(0, problems.length > mostProblems ? mostProblems - 1 : mostProblems);
  const lines = shown.map(problem => make("li", problem.text + " See '" + problem.command + "'.",
    problem.kind.startsWith("earlier") ? "unsure" : "bad"));
  if (status.problemCount > shown.length) {
    lines.push(make("li",
      "There are " + (status.problemCount - shown.length) + " more problems. See 'quorum status --json'.", "bad"));
  }
  if (status.pacemaker && status.pacemaker.error) {
    lines.push(make("li", "Not known: Pacemaker. " + status.pacemaker.error, "unsure"));
  }
  for (const output of status.outputs.filter(each => each.error !== null)) {
    lines.push(make("li", "The gateway's output " + output.name + " does not work: " + output.error, "unsure"));
  }
  element("problems").hidden = lines.length === 0;
  element("problems").replaceChildren(...lines);
}

function showChanges(status) {
  element("changes").replaceChildren(...status.changes.map(change => {
    const item = document.createElement("li");
    const when = make("time", date(change.time));
    when.dateTime = change.time;
    const what = words[change.state] + (change.reasonText ? " (" + change.reasonText + ")" : "")
      + (change.ringId ? ", ring " + change.ringId + ", members " + change.members.join(" ") : "");
    item.append(when, make("span", what,
      change.state === "quorate" ? "good" : change.state === "inquorate" ? "bad" : "unsure"));
    return item;
  }));
}

// What the state file and the command are told.
function leaseText(lease) {
  return lease.state === "unknown" ? "none: " + lease.reasonText : words[lease.state].toLowerCase();
}

function showState(state) {
  lostSince = null;
  document.body.classList.remove("stale");
  banner(state.state, detail(state));
  set("members", state.members.length === 0 ? "–" : state.members.join(" "));
  set("ring", state.ringId || "–");
  set("age", state.ageSeconds === null ? "–" : state.ageSeconds.toFixed(1) + " s ago");
  set("exclusive", state.exclusive === null ? "–" : state.exclusive ? "yes" : "no");
}

function showStatus(status) {
  last = status;
  showState(status);
  set("cluster", (status.clusterName === null ? "Cluster's name not known" : "Cluster " + status.clusterName)
    + (status.transport ? ", " + status.transport : "")
    + (status.localNode === null ? "" : ", seen by node " + status.localNode));
  set("votes", status.votes === null
    ? "–" : status.votes.total + " of " + status.votes.expected + ", quorum " + status.votes.quorum);
  element("explanation").hidden = !status.explanation;
  set("explanation", status.explanation || "");
  element("lease-fact").hidden = status.lease === null;
  if (status.lease !== null) {
    set("lease", leaseText(status.lease));
  }
  element("leaders").hidden = status.leaders.length === 0;
  element("leaders").replaceChildren(...status.leaders.map(leader => make("li",
    "Leader of " + leader.election + ": " + (leader.leadsHere ? "this node"
      : leader.node === null ? "not known" : leader.name || "node " + leader.node) + ".")));
  showProblems(status);
  showNodes(status);
  showChanges(status);
}

function hear() {
  lastHeard = Date.now();
  lastHeardSteady = performance.now();
}

// The gateway is silent: what it said before may be over.
function lose() {
  if (lostSince === null) {
    lostSince = new Date(lastHeard);
    document.body.classList.add("stale");
    banner("unknown", "Unknown since " + lostSince.toLocaleTimeString() + ": this page has no contact with the gateway"
      + (last === null ? "." : ". It last said: " + words[last.state].toLowerCase() + "."));
  }
}

function connect() {
  const events = new EventSource("events");
  events.addEventListener("status", message => {
    hear();
    showStatus(JSON.parse(message.data));
  });
  events.addEventListener("heartbeat", message => {
    hear();
    const state = JSON.parse(message.data);
    last = Object.assign({}, last, state);
    showState(state);
  });
  events.onerror = () => {
    lose();
    // A browser gives up for good after some failures.
    if (events.readyState === EventSource.CLOSED) {
      setTimeout(connect, 2000);
    }
  };
}

connect();
setInterval(() => {
  if (Date.now() - lastHeard > heartbeatLimit || performance.now() - lastHeardSteady > heartbeatLimit) {
    lose();
  }
}, 1000);
