  <actions>
    <rsc_action action="stop" resource="db-bundle-podman-0" node="node1" reason="node availability"/>
    <rsc_action action="move" resource="switch" source="node1" dest="node2"/>
  </actions>
