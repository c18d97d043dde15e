  <actions>
    <rsc_action action="move" resource="db-bundle-podman-0" source="node1" dest="node2"/>
    <rsc_action action="move" resource="db-bundle-0" source="node1" dest="node2"/>
    <rsc_action action="restart" resource="db:0" source="db-bundle-0" reason="required db-bundle-podman-0 start"/>
    <rsc_action action="move" resource="switch" source="node2" dest="node3"/>
  </actions>
