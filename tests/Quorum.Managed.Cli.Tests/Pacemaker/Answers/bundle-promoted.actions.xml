  <actions>
    <rsc_action action="stop" resource="db-bundle-podman-0" node="node1" reason="node availability"/>
    <rsc_action action="stop" resource="db-bundle-0" node="node1" reason="unrunnable db-bundle-podman-0 start"/>
    <rsc_action action="stop" resource="db:0" role="Promoted" node="db-bundle-0" reason="unrunnable db-bundle-podman-0 start"/>
    <rsc_action action="promote" resource="db:1" role="Unpromoted" next-role="Promoted" source="db-bundle-1"/>
    <rsc_action action="move" resource="switch" source="node1" dest="node3"/>
  </actions>
